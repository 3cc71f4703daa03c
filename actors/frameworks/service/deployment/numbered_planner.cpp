// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/numbered_planner.hpp"

#include <algorithm>

namespace agora::service {

namespace {

using numbered_entry = const instance_map::value_type*;

bool was_ever_available(const InstanceRecord& record) {
  const auto& task = record.tasks(0);
  return record.has_started_at() && record.ready_statuses().empty()
         && (!task.has_health_check() || task.has_first_success());
}

/// The active instance of each wanted number. Kills those that have none: the
/// surplus, and one that has returned after its number was given away.
std::map<uint32_t, numbered_entry> find_holders(const App& app,
                                                const instance_map& instances,
                                                timestamp now,
                                                rollout_plan& plan) {
  std::map<uint32_t, numbered_entry> holders;
  for (const auto& entry : instances) {
    const auto& record = entry.second.record;
    // It is killed when it returns, and holds its number until then.
    if (record.number() >= app.instances() && entry.second.is_unreachable())
      continue;
    if (record.stopping()) {
      ++plan.outdated;
    } else if (record.number() >= app.instances()) {
      plan.kill.push_back(entry.first);
    } else if (entry.second.is_active(app.unreachable_strategy(), now)) {
      auto& holder = holders[record.number()];
      const auto* other = &entry;
      if (holder == nullptr
          || holder->second.record.staged_at() < record.staged_at())
        std::swap(holder, other);
      if (other != nullptr)
        plan.kill.push_back(other->first);
    }
  }
  return holders;
}

} // namespace

rollout_plan plan_numbered(const Spec& spec, const instance_map& instances,
                           bool replace, timestamp now) {
  const auto& app = spec.app();
  rollout_plan plan;
  plan.wanted = app.instances();
  plan.launch = free_numbers(app, instances, now).size();
  auto holders = find_holders(app, instances, now, plan);
  auto is_steady = plan.kill.empty() && plan.outdated == 0
                   && holders.size() == app.instances();
  numbered_entry next = nullptr;
  for (const auto& [number, entry] : holders) {
    const auto& one = entry->second;
    is_steady = is_steady && one.confirmed && !one.is_unreachable();
    if (!one.leaving && (!replace || one.record.config() == spec.config())) {
      ++plan.current;
      plan.available += one.is_available() ? 1 : 0;
      continue;
    }
    ++plan.outdated;
    if (one.confirmed && !one.is_unreachable()
        && !was_ever_available(one.record))
      plan.kill.push_back(entry->first);
    else if (next == nullptr || next->second.is_available()
             || !one.is_available())
      next = entry;
  }
  is_steady = is_steady && plan.kill.empty() && plan.available == plan.current;
  if (is_steady && next != nullptr)
    plan.kill.push_back(next->first);
  plan.converged = is_steady && next == nullptr;
  return plan;
}

} // namespace agora::service
