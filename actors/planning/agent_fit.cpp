// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/agent_fit.hpp"

#include "actors/master/announcements/agent_features.hpp"
#include "runtime/placement/constraint_matcher.hpp"
#include "runtime/placement/demand_needs.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/role_name.hpp"

namespace agora::drill {

resources amount_of(const wire_resources& list) {
  auto read = resources_from_wire(list);
  return read ? std::move(*read) : resources{};
}

bool is_on_machine(const session::AgentSummary& agent,
                   const std::string& name) {
  const auto& own = agent.machine_name();
  return name == agent.info().hostname()
         || (!name.empty()
             && (name == own || name == own.substr(0, own.find('.'))));
}

v1::Offer place_of(const session::AgentSummary& agent) {
  auto place = placement_rules::bare_offer(agent.info());
  *place.mutable_agent_id() = agent.info().id();
  if (agent.isolation().has_mode())
    *place.mutable_features() = platform_of(agent.isolation());
  return place;
}

resources usable_in(const resources& pool, const std::string& role) {
  return pool.filtered([&](const resource_tag& tag) {
    return is_common_property(tag) && is_within_role(role, tag.role());
  });
}

bool is_able_to_run(const session::AgentSummary& agent,
                    const session::FrameworkSummary& owner,
                    const v1::Demand::Needs& needs) {
  const auto& policy = owner.policy();
  const feature_view view{policy, owner.has_policy(), owner.info().user()};
  const auto& lacks = agent.isolation().missing();
  // Only a secure cluster, whose agents have certificates, confines tenants.
  auto is_barred = owner.has_policy() && agent.has_node() && !policy.any_agent()
                   && (lacks.contains("tenants")
                       || (lacks.contains("ports") && !policy.any_port()));
  return !is_barred
         && read_agent_needs(needs)
              .unmet_by(view.of(agent.isolation()))
              .empty();
}

} // namespace agora::drill
