// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/roles/role_handler.hpp"

#include "actors/master/agents/agent_announcements.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora {

role_configs role_handler::held_configs() const {
  auto roles = context_.state.roles();
  for (const auto& held : holds_)
    for (const auto& [role, limits] : held)
      for (const auto& limit : limits)
        roles[role].limits[limit.first] = 0;
  return roles;
}

void role_handler::configure() {
  auto roles = held_configs();
  context_.out.allocate(roles_configured{roles});
  if (std::ranges::none_of(roles, [](const auto& entry) {
        return entry.second.has_quota();
      }))
    return;
  // What runs on agents that have yet to come back counts against limits.
  context_.state.for_each_agent([this](const agent_record& agent) {
    if (agent.counted() && !context_.agents.attached(agent.id))
      announce_agent(context_, agent);
    return true;
  });
}

role_handler::hold role_handler::hold_of(const cluster::Entry& entry) const {
  hold held;
  if (const auto& quota = entry.quota_set(); !quota.keep_limits())
    for (const auto& limit : quota.limits())
      held[quota.role()][limit.first] = 0;
  if (!entry.has_resources_changed())
    return held;
  auto roles = held_configs();
  for (const auto& operation : entry.resources_changed().operations())
    conversion_of(operation)->converted.for_each_part(
      [&](std::string_view name, const resource_value&,
          const resource_tag& tag) {
        for (auto role = tag.role(); operation.has_reserve() && !role.empty();
             role = parent_role(role))
          if (auto config = roles.find(role);
              config != roles.end() && config->second.limits.contains(name))
            held[config->first].emplace(name, 0);
      });
  return held;
}

void role_handler::hold_for(const cluster::Entry& entry) {
  const auto& held = holds_.emplace_back(hold_of(entry));
  if (held.empty())
    return;
  configure();
  offers_.rescind_for_quota([&](const outstanding_offer& offer) {
    return std::ranges::any_of(held, [&](const auto& limited) {
      return is_within_role(offer.role, limited.first);
    });
  });
}

void role_handler::release_for(const cluster::Entry& entry,
                               const applied_entry& applied) {
  auto was_held = !holds_.front().empty();
  holds_.pop_front();
  if (was_held || entry.has_quota_set())
    configure();
  if (entry.has_quota_set() && !applied.rejected)
    rescind_for_guarantee(entry.quota_set().role());
}

void role_handler::rescind_for_guarantee(const std::string& role) {
  auto config = context_.state.roles().find(role);
  if (config == context_.state.roles().end())
    return;
  auto needed = config->second.guarantees;
  offers_.rescind_for_quota([&](const outstanding_offer& offer) {
    if (is_within_role(offer.role, role))
      return false;
    auto before = needed;
    needed = needed.minus_saturated(quantities{offer.amount.unreserved()});
    return needed != before;
  });
}

} // namespace agora
