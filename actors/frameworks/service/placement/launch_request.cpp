// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/launch_request.hpp"

#include "actors/frameworks/kit/placement/demand_codec.hpp"
#include "actors/frameworks/service/model/service_kind.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"
#include "actors/frameworks/service/state/predecessor.hpp"
#include "runtime/contract/markers.hpp"

namespace agora::service {

kit::task_class class_of(const Spec& spec) {
  return {.is_preemptible = spec.app().preemptible(),
          .priority = spec.app().priority()};
}

kit::placement_request request_for(const Spec& spec,
                                   const service_context& context,
                                   const service_entry& service) {
  kit::placement_request request;
  request.role = spec.app().role();
  request.kind = class_of(spec);
  request.needs = needs_of(spec);
  request.features = agent_needs_of(spec);
  if (auto wrong = service.mismatches.find(spec.config());
      wrong != service.mismatches.end() && context.now < wrong->second.until)
    request.features.wrong_architectures = wrong->second.names;
  request.constraints = constraints_of(spec, context, service);
  request.avoided_agents = service.avoided.at(context.now);
  for (const auto& entry : service.ended_on)
    request.preferred_agents.insert(entry.second);
  if (const auto& last = service.record.predecessor(); last.has_data())
    request.preferred_agents.insert(last.agent_id());
  if (const auto* last = binding_predecessor(context.table, service, spec))
    request.only_agents = std::set{last->agent_id()};
  // If that agent is offered, the volumes are the better choice.
  if (service.copies.are_mounted && &spec == service.copies.relaxed.get())
    request.ignored_agents.insert(service.record.unwritten_on());
  const auto& kind = kind_of(spec.app());
  if (kind.place == place_type::agent)
    request.only_agents = service.vacant_agents();
  if (kind.avoids_own_agents)
    request.occupied_agents.emplace();
  for (const auto& [id, one] : service.instances) {
    // If this agent is offered it has returned, and an update is on the way.
    if (one.is_unreachable() && one.may_serve())
      request.ignored_agents.insert(one.record.agent_id());
    if (request.occupied_agents)
      request.occupied_agents->insert(one.record.agent_id());
  }
  return request;
}

v1::Demand demand_with_replicas(const kit::placement_request& request,
                                const service_entry& service,
                                const std::string& label) {
  constexpr size_t agents_limit = 1'000;
  auto demand = kit::demand_of(request, label);
  auto& replicas = *demand.add_constraints();
  replicas.set_field(replicas_field);
  replicas.set_kind(v1::Demand::Constraint::GROUP_BY);
  v1::Offer place;
  for (const auto& [id, one] : service.instances) {
    if (request.only_agents || replicas.peers().size() == agents_limit)
      break;
    const auto& agent = one.record.agent_id();
    place.mutable_agent_id()->set_value(agent);
    if (auto count = request.constraints.crowding_at(place).on_agent; count > 0)
      (*replicas.mutable_peers())[agent] = static_cast<uint32_t>(count);
  }
  return demand;
}

v1::Demand demand_for(const Spec& spec, const service_context& context,
                      const service_entry& service, size_t count) {
  auto request = request_for(spec, context, service);
  request.count = count;
  return demand_with_replicas(request, service, spec.app().id());
}

} // namespace agora::service
