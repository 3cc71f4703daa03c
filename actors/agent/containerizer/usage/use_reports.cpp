// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/usage/use_reports.hpp"

#include "actors/agent/containerizer/usage/use_meter.hpp"
#include "runtime/process/tree_usage.hpp"

#include "agora/history/segments.pb.h"

namespace agora {

struct use_state {
  std::map<container_id, use_meter> meters;
  history::UseReport unsent;
  uint64_t rounds = 0;
  /// Apart from the other lanes, so that no launch waits for a reading.
  job_lane reader{"usage", {.waiting = 2, .grace = {}}};
};

namespace {

constexpr uint64_t readings_per_report = 6;
constexpr int use_report_tasks_limit = 2'000;

struct timed_use_reading {
  container_id container;
  use_reading reading;
  use_meter::time_point at;
};

result<std::vector<timed_use_reading>>
read_container_use(container_host& host,
                   const std::map<container_id, process_identity>& shims) {
  std::vector<timed_use_reading> all;
  for (const auto& [id, shim] : shims) {
    auto tree = read_tree_usage(shim);
    if (!tree)
      continue;
    v1::ResourceStatistics cgroup;
    host.read_usage(id, cgroup);
    auto cpu = cgroup.has_cpus_user_time_secs()
                 ? cgroup.cpus_user_time_secs() + cgroup.cpus_system_time_secs()
                 : tree->user_seconds + tree->system_seconds;
    use_reading reading{static_cast<uint64_t>(cpu * 1e6), host.read_memory(id),
                        tree->process_peak_bytes, tree->mapped_bytes};
    if (reading.memory.held == 0)
      reading.memory.held = tree->anonymous_bytes;
    all.push_back({id, reading, std::chrono::steady_clock::now()});
  }
  return all;
}

/// An empty report lets the agent send those that have waited for a leader.
void send_use_report(containerizer_ptr self) {
  auto report = std::exchange(self->state.use->unsent, {});
  if (auto agent = caf::actor_cast<agent_actor>(self->state.options.agent))
    self->send(agent, use_report{report.SerializeAsString()});
}

void add_to_use_report(containerizer_ptr self, const container_config& config,
                       history::Use use) {
  auto& report = self->state.use->unsent;
  auto& task = *report.add_tasks();
  task.set_role(config.confinement.has_role() ? config.confinement.role()
                                              : config.role);
  task.set_framework_id(config.framework);
  task.set_task_id(config.task);
  *task.mutable_use() = std::move(use);
  if (report.tasks_size() >= use_report_tasks_limit)
    send_use_report(self);
}

void take_use_readings(containerizer_ptr self,
                       const std::vector<timed_use_reading>& readings) {
  auto& state = *self->state.use;
  auto is_due = ++state.rounds % readings_per_report == 0;
  for (const auto& [id, reading, at] : readings) {
    const auto* which = find_container(self, id);
    auto meter = state.meters.find(id);
    if (which == nullptr || meter == state.meters.end())
      continue;
    meter->second.read(reading, at);
    if (const auto& config = *which->what.config; is_due)
      add_to_use_report(self, config, meter->second.take(config.resources));
  }
  send_use_report(self);
}

void measure_use(containerizer_ptr self) {
  auto& state = *self->state.use;
  std::erase_if(state.meters, [self](const auto& meter) {
    return find_container(self, meter.first) == nullptr;
  });
  if (state.meters.empty()) {
    send_use_report(self);
    return watch_use(self);
  }
  std::map<container_id, process_identity> shims;
  for (const auto& [id, meter] : state.meters)
    shims[id] = find_container(self, id)->process.shim;
  on_host(
    self, state.reader,
    [shims](container_host& host) {
      return read_container_use(host, shims);
    },
    [self](const result<std::vector<timed_use_reading>>& readings) {
      if (readings)
        take_use_readings(self, *readings);
      watch_use(self);
    });
}

} // namespace

void watch_use(containerizer_ptr self) {
  auto& state = self->state;
  if (!state.options.host || state.options.use_interval.count() == 0)
    return;
  if (!state.use)
    state.use = std::make_shared<use_state>();
  self->delayed_send(self, state.options.use_interval,
                     actor_continuation{[self] {
                       measure_use(self);
                     }});
}

void start_use_meter(containerizer_ptr self, const held_container& which) {
  const auto& what = which.what;
  if (!self->state.use || !what.config || !what.parent.empty()
      || what.config->volume_work)
    return;
  const std::optional now{std::chrono::steady_clock::now()};
  self->state.use->meters.try_emplace(
    what.container, which.process.reattached ? std::nullopt : now,
    what.config->has_init);
}

void stop_use_meter(containerizer_ptr self, const held_container& which,
                    const process_exited& end) {
  if (!self->state.use)
    return;
  auto meter = self->state.use->meters.extract(which.what.container);
  if (meter.empty())
    return;
  if (end.used)
    meter.mapped().finish(*end.used, std::chrono::steady_clock::now());
  const auto& config = *which.what.config;
  auto use = meter.mapped().take(config.resources);
  use.set_ended_tasks(1);
  if (end.status.out_of_memory) {
    use.set_memory_kills(1);
    use.set_killed_mem(in_mib(config.resources.memory_limit));
    use.set_peak_mem(std::max(use.peak_mem(), use.killed_mem()));
  }
  add_to_use_report(self, config, std::move(use));
}

} // namespace agora
