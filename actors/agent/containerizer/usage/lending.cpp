// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/usage/lending.hpp"

#include "actors/agent/containerizer/usage/lending_policy.hpp"
#include "actors/agent/containerizer/usage/use_meter.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <algorithm>

namespace agora {

struct lending_state {
  lending_policy policy;
  /// The last report, serialized.
  std::string reported = {};
  /// Its own, so that no scan of a disk delays an eviction.
  job_lane jobs{"lending", {.waiting = 2, .grace = {}}};

  lending_state(double mem, std::chrono::nanoseconds window)
    : policy(mem, window) {
  }
};

namespace {

result<load_sample> measure_load(const load_sample& running,
                                 container_host& host) {
  load_sample out;
  for (auto one : running.containers) {
    v1::ResourceStatistics used;
    host.read_usage(one.id, used);
    auto bytes = host.working_set(one.id);
    if (!bytes || !used.has_cpus_user_time_secs())
      continue;
    one.cpu_seconds = used.cpus_user_time_secs() + used.cpus_system_time_secs();
    one.working_set = in_mib(*bytes);
    out.containers.push_back(std::move(one));
  }
  auto memory = read_small_file("/proc/meminfo");
  auto read = [&](std::string_view key) {
    auto at = memory.find(key);
    return at == std::string::npos
             ? 0
             : std::strtod(&memory[at + key.size()], nullptr) / 1024;
  };
  out.host_total = read("MemTotal:");
  out.host_available = read("MemAvailable:");
  return out;
}

void act_on_load(containerizer_ptr self, const load_sample& sample) {
  auto& lending = *self->state.lending;
  auto next = lending.policy.decide(sample, self->clock().now());
  auto last = std::exchange(lending.reported, next.report.SerializeAsString());
  if (auto agent = caf::actor_cast<agent_actor>(self->state.options.agent);
      agent && self->state.options.lends && last != lending.reported)
    self->send(agent, next.report);
  for (const auto& id : next.victims)
    evict_borrower(self, id, next.cause);
}

void sample_load(containerizer_ptr self) {
  using namespace std::chrono_literals;
  std::chrono::nanoseconds pause
    = std::min(self->state.options.lend_after / 10, 1000ms);
  load_sample running;
  for (const auto& [id, which] : self->state.containers) {
    const auto& config = which.what.config;
    if (!config || !which.what.parent.empty()
        || (which.machine.phase() != container_phase::running
            && !runs_init(which)))
      continue;
    running.containers.push_back({id, config->is_borrower, config->priority,
                                  config->resources.cpus,
                                  in_mib(config->resources.memory)});
    if (config->is_borrower)
      pause = std::min<std::chrono::nanoseconds>(pause, 250ms);
  }
  on_host(self, self->state.lending->jobs,
          std::bind_front(measure_load, std::move(running)),
          [self, pause,
           begun = self->clock().now()](const result<load_sample>& sample) {
            if (sample)
              act_on_load(self, *sample);
            // Many containers are measured less often, to spare the owners'
            // cpus.
            self->delayed_send(
              self,
              std::clamp<std::chrono::nanoseconds>(
                9 * (self->clock().now() - begun), pause, 1s),
              actor_continuation{std::bind_front(sample_load, self)});
          });
}

} // namespace

bool is_borrower(const held_container& which) {
  return which.what.config && which.what.config->is_borrower
         && which.what.parent.empty();
}

void watch_lent_room(containerizer_ptr self) {
  auto& state = self->state;
  if (state.lending || !state.options.host)
    return;
  state.lending = std::make_shared<lending_state>(state.options.mem,
                                                  state.options.lend_after);
  sample_load(self);
}

void evict_borrower(containerizer_ptr self, const container_id& id,
                    const std::string& cause) {
  const auto* victim = find_container(self, id);
  if (victim == nullptr || !is_borrower(*victim) || !self->state.options.host)
    return;
  logfmt::info("borrower evicted container={} reason=\"{}\"", id.text(), cause);
  watch_lent_room(self);
  const auto& group = victim->what.config->group;
  for (const auto& [member, which] : self->state.containers)
    if (member == id
        || (is_borrower(which) && !group.empty()
            && which.what.config->group == group)) {
      self->state.lending->policy.note_eviction(member, self->clock().now());
      kill_over_limit(self, member, v1::TaskStatus::REASON_CONTAINER_PREEMPTED,
                      "evicted from lent room, because " + cause);
    }
}

} // namespace agora
