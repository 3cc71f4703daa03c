// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/validation/demand_limits.hpp"

// How the driver machine keeps demands, which end with each subscription.

namespace agora {

status driver_machine::set_demands(call_type call) {
  const auto& all = call.set_demands().demands();
  std::map<std::string, bool> stays;
  for (const auto& demand : all)
    stays[demand.name()] = demand.count() > 0;
  auto total = demands_.size();
  for (const auto& [name, is_kept] : stays)
    total = total + (is_kept ? 1 : 0) - demands_.count(name);
  if (total > demands_limit)
    return fail(errc::limit_reached, "a framework has at most "
                                       + std::to_string(demands_limit)
                                       + " demands");
  for (const auto& demand : all)
    if (demand.count() == 0)
      demands_.erase(demand.name());
    else
      demands_.try_emplace(demand.name(), kept_demand{++demands_made_})
        .first->second.demand
        = demand;
  for (const auto& demand : all)
    if (demand.count() > 0 && demanding_roles_.size() < demands_limit)
      demanding_roles_.insert(demand.role());
  if (phase_ == phase::subscribed)
    send(std::move(call));
  return {};
}

void driver_machine::repeat_demands() {
  if (teardown_deadline_)
    return;
  std::map<uint64_t, const v1::Demand*> by_age;
  auto idle_roles = demanding_roles_;
  for (const auto& [name, kept] : demands_) {
    by_age[kept.number] = &kept.demand;
    idle_roles.erase(kept.demand.role());
  }
  // A new leader would take these for roles of a framework without demands, and
  // preempt the borrowers of their guarantees.
  for (const auto& role : idle_roles) {
    v1::Demand none;
    none.set_role(role);
    none.set_count(0);
    send(calls::set_demands({none}));
  }
  for (const auto& [number, demand] : by_age)
    send(calls::set_demands({*demand}));
}

} // namespace agora
