// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"

#include "agora/v1/scheduler/scheduler.pb.h"

#include <map>

namespace agora {

/// The demands that a master has after these calls, by label.
inline std::map<std::string, v1::Demand>
stated_demands(const std::vector<v1::scheduler::Call>& sent) {
  std::map<std::string, v1::Demand> by_name;
  for (const auto& call : sent)
    for (const auto& demand : call.set_demands().demands())
      by_name[demand.name()] = demand;
  std::map<std::string, v1::Demand> by_label;
  for (const auto& [name, demand] : by_name)
    if (demand.count() > 0)
      by_label[demand.label()] = demand;
  return by_label;
}

/// Says that the cluster takes demands, and reports on one if it is named.
inline v1::scheduler::Event demands_event(const std::string& name = {},
                                          v1::DemandStatus::State state = {},
                                          const std::string& message = {}) {
  v1::scheduler::Event event;
  event.set_type(v1::scheduler::Event::DEMANDS);
  if (!name.empty()) {
    auto& reported = *event.mutable_demands()->add_statuses();
    reported.set_name(name);
    reported.set_state(state);
    reported.set_message(message);
  }
  return event;
}

/// Offers for a demand, with so many cpus of the agents a0, a1 and so on.
inline v1::scheduler::Event room_for(const v1::Demand& demand,
                                     const std::vector<int>& cpus) {
  v1::scheduler::Event event;
  event.set_type(v1::scheduler::Event::OFFERS);
  for (size_t i = 0; i < cpus.size(); ++i) {
    auto& offer = *event.mutable_offers()->add_offers();
    offer.set_hostname("a" + std::to_string(i));
    offer.mutable_agent_id()->set_value(offer.hostname());
    offer.mutable_allocation_info()->set_role(demand.role());
    offer.set_demand(demand.name());
    offer.set_borrowed(demand.preemptible());
    *offer.mutable_resources() = resources_to_wire(*parse_resources(
      "mem:9999;disk:999;ports:[1-99];cpus:" + std::to_string(cpus[i])));
  }
  return event;
}

} // namespace agora
