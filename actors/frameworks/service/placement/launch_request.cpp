// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/launch_request.hpp"

#include "actors/frameworks/kit/placement/demand_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"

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
  if (spec.app().daemon())
    request.only_agents = service.vacant_agents();
  if (is_framework(spec.app()))
    request.occupied_agents.emplace();
  for (const auto& [id, one] : service.instances) {
    // If this agent is offered it has returned, and an update is on the way.
    if (one.is_unreachable() && one.may_serve())
      request.ignored_agents.insert(one.record.agent_id());
    // An agent that has not even ended the last scheduler may be cut off.
    if (request.occupied_agents)
      request.occupied_agents->insert(one.record.agent_id());
  }
  return request;
}

v1::Demand demand_for(const Spec& spec, const service_context& context,
                      const service_entry& service, size_t count) {
  auto request = request_for(spec, context, service);
  request.count = count;
  return kit::demand_of(request, spec.app().id());
}

} // namespace agora::service
