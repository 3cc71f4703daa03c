// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/announcements/agent_features.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "runtime/placement/constraint_matcher.hpp"
#include "runtime/validation/agent_needs.hpp"
#include "runtime/validation/network_options.hpp"
#include "runtime/validation/volume_drivers.hpp"
#include "runtime/validation/volume_work.hpp"
#include "storage/cluster/access/id_ranges.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "storage/cluster/format/record_codec.hpp"

#include <algorithm>

namespace agora {

v1::AgentFeatures platform_of(const session::IsolationSupport& support) {
  v1::AgentFeatures made;
  if (support.has_architecture())
    made.set_architecture(support.architecture());
  made.set_cgroups(support.has_cgroups() ? support.cgroups() : "none");
  return made;
}

namespace {

/// @returns whether the agent lacks anything.
bool note_gaps(const master_context& context, const agent_id& agent,
               agent_traits& traits) {
  if (!context.settings.authority || !context.agents.attached(agent))
    return false;
  const auto& missing = context.agents.of(agent).isolation->missing();
  traits.shares_files = missing.contains("tenants");
  traits.shares_ports = missing.contains("ports");
  return traits.shares_files || traits.shares_ports;
}

} // namespace

void add_profile(const master_context& context, const v1::AgentInfo& agent,
                 agent_traits& traits) {
  agent_profile made{placement_rules::bare_offer(agent), {}};
  if (const auto* support
      = context.agents.of(id_of<agent_id>(agent.id())).isolation.get();
      support != nullptr && support->has_mode()) {
    *made.place.mutable_features() = platform_of(*support);
    made.support = stable_bytes(*support);
  }
  for (const auto& [name, text] : traits.attributes)
    if (!text)
      traits.rendered[name]
        = placement_rules::field_of(made.place, name).value_or("");
  traits.profile = std::make_shared<agent_profile>(std::move(made));
}

feature_view::feature_view(const master_context& context,
                           const v1::FrameworkInfo& framework,
                           const std::string& role)
  : policy_(effective_policy(context.state, role)),
    is_in_tenant_(!tenant_of(context.state, role).empty()),
    has_cluster_network_(context.state.network().settings().has_value()),
    default_user_(framework.user()) {
  if (default_user_.empty() && context.settings.authority)
    default_user_ = policy_.users().empty()
                      ? context.settings.authority->settings().default_user
                      : policy_.users(0);
}

void feature_view::add_networks(const session::IsolationSupport& support,
                                v1::AgentFeatures& to) const {
  for (const auto& feature : support.features()) {
    if (!feature.starts_with(network_feature_prefix))
      continue;
    if (auto name = feature.substr(network_feature_prefix.size());
        allows_network(policy_, is_in_tenant_, has_cluster_network_, name))
      to.add_networks(std::move(name));
    else
      (*to.mutable_missing())[feature]
        = "the task policy of role " + policy_.role()
          + " does not allow it; see `agora policy set --networks`";
  }
}

void feature_view::add_drivers(const session::IsolationSupport& support,
                               v1::AgentFeatures& to) const {
  auto add = [&](const std::string& driver) {
    if (auto denied = check_volume_driver(policy_, is_in_tenant_, driver))
      (*to.mutable_missing())[driver_feature(driver)] = text_of(denied);
    else
      to.add_volume_drivers(driver);
  };
  for (const std::string_view feature : support.features())
    if (feature == volume_drivers_feature)
      to.set_csi(true);
    else if (feature.starts_with(driver_feature_prefix))
      add(std::string{feature.substr(driver_feature_prefix.size())});
}

v1::AgentFeatures
feature_view::of(const session::IsolationSupport& support) const {
  if (!support.has_mode())
    return {};
  auto made = platform_of(support);
  *made.mutable_missing() = support.missing();
  add_networks(support, made);
  add_drivers(support, made);
  // Frameworks take silence for "no".
  made.set_compose(true);
  made.set_docker_rules(true);
  if (std::ranges::count(support.features(), backups_feature) > 0)
    made.set_backups(true);
  *made.mutable_seccomp_profiles() = support.seccomp_profiles();
  if (support.missing().contains("userns") && policy_.user_namespace())
    made.mutable_missing()->insert(
      {"images", "the task policy needs user namespaces, but "
                   + support.missing().at("userns")});
  if (support.only_user().empty())
    return made;
  *made.mutable_only_user() = support.only_user();
  if (auto why = user_obstacle(made, default_user_); !why.empty())
    (*made.mutable_missing())[default_user_feature] = std::move(why);
  return made;
}

v1::AgentFeatures features_of(const master_context& context,
                              const agent_id& agent,
                              const v1::FrameworkInfo& framework,
                              const std::string& role) {
  const auto* support = context.agents.of(agent).isolation.get();
  return support != nullptr
           ? feature_view{context, framework, role}.of(*support)
           : v1::AgentFeatures{};
}

role_preferences confinement_needs_of(const cluster_state& state,
                                      const std::string& role) {
  role_preferences demands;
  if (tenant_of(state, role).empty())
    return demands;
  auto policy = effective_policy(state, role);
  demands.needs_own_files = !policy.any_agent();
  demands.needs_own_ports = !policy.any_agent() && !policy.any_port();
  return demands;
}

std::shared_ptr<const agent_traits>
confining_traits(const master_context& context, const agent_record& agent) {
  auto info = agent.info();
  auto plain = traits_of(info, context.settings.domain);
  auto traits = plain ? *plain : agent_traits{};
  note_gaps(context, agent.id, traits);
  add_profile(context, info, traits);
  return std::make_shared<agent_traits>(std::move(traits));
}

bool is_barred(const master_context& context, const agent_id& agent,
               const std::string& role) {
  agent_traits traits;
  return note_gaps(context, agent, traits)
         && confinement_needs_of(context.state, role).is_barred_from(&traits);
}

} // namespace agora
