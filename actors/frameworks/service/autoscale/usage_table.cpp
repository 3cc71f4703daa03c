// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/autoscale/usage_table.hpp"

#include "runtime/validation/call_validator.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace agora::service {

void usage_table::ask(const std::vector<const instance_map*>& services,
                      kit::commit_queue& out) {
  ++round_;
  // An agent answers once for each call that names any of its tasks.
  std::map<std::string_view, std::vector<const std::string*>> by_agent;
  for (const auto* instances : services)
    for (const auto& [id, one] : *instances)
      for (const auto& task : one.record.tasks())
        if (task.state() == v1::TASK_RUNNING) {
          auto entry = by_task_.try_emplace(task_id_of(id, task)).first;
          entry->second.round = round_;
          by_agent[one.record.agent_id()].push_back(&entry->first);
        }
  std::erase_if(by_task_, [this](const auto& entry) {
    return entry.second.round != round_;
  });
  v1::scheduler::Call call;
  for (const auto& entry : by_agent)
    for (const auto* task : entry.second) {
      call.set_type(v1::scheduler::Call::READ_USAGE);
      call.mutable_read_usage()->add_task_ids()->set_value(*task);
      if (call.read_usage().task_ids_size() == usage_tasks_limit)
        out.call(std::exchange(call, {}));
    }
  if (call.has_type())
    out.call(std::move(call));
}

void usage_table::take(const v1::Usage& answer, timestamp now) {
  constexpr double shortest_span_seconds = 0.5;
  constexpr double cpus_limit = 1e6;
  for (const auto& task : answer.tasks()) {
    auto found = by_task_.find(task.task_id().value());
    if (found == by_task_.end() || !task.has_cpu_seconds()
        || !task.has_mem_bytes())
      continue;
    auto& last = found->second;
    auto span = task.clock_seconds() - last.clock_seconds;
    auto cpus = (task.cpu_seconds() - last.cpu_seconds)
                / std::max(span, shortest_span_seconds);
    // Without a cgroup, the counter dips while a child is being reaped. If it
    // stays down, the last reading expires and counting starts anew.
    if (!is_recent(last, now))
      last.use.reset();
    else if (span >= shortest_span_seconds && cpus >= 0 && cpus < cpus_limit)
      last.use = {cpus, static_cast<double>(task.mem_bytes()) / (1 << 20)};
    else
      continue;
    last.received_at = now;
    last.clock_seconds = task.clock_seconds();
    last.cpu_seconds = task.cpu_seconds();
  }
}

std::optional<resource_use> usage_table::use_of(const std::string& id,
                                                const instance& which,
                                                timestamp now) const {
  resource_use sum;
  for (const auto& task : which.record.tasks()) {
    if (task.state() == v1::TASK_FINISHED)
      continue;
    auto found = by_task_.find(task_id_of(id, task));
    if (found == by_task_.end() || !found->second.use
        || !is_recent(found->second, now))
      return std::nullopt;
    sum += *found->second.use;
  }
  return sum;
}

timestamp usage_table::interval() const {
  constexpr timestamp shortest = 2'000;
  constexpr size_t tasks_per_millisecond = 2;
  return std::max(
    shortest, static_cast<timestamp>(by_task_.size() / tasks_per_millisecond));
}

bool usage_table::is_recent(const reading& one, timestamp now) const {
  return one.received_at != 0 && std::abs(now - one.received_at) <= lifetime();
}

} // namespace agora::service
