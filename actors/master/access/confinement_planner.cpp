// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/confinement_planner.hpp"

#include "runtime/resources/role_name.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/access/id_ranges.hpp"
#include "storage/cluster/access/task_policies.hpp"

namespace agora {

namespace {

bool has_limit_above(const cluster_state& state, std::string_view role,
                     const char* resource) {
  for (; !role.empty(); role = parent_role(role))
    if (auto found = state.roles().find(role);
        found != state.roles().end() && found->second.limits.contains(resource))
      return true;
  return false;
}

} // namespace

v1::Confinement plan_confinement(const cluster_state& state,
                                 const v1::FrameworkInfo& framework,
                                 const session::TaskPolicy& policy,
                                 bool is_secure) {
  const auto& role = policy.role();
  const std::string tenant{tenant_of(state, role)};
  v1::Confinement made;
  // A root defines its tenants' schedulers, and a full quota must not end them.
  auto is_run_by_root
    = is_scheduler_role(role) && tenant_of(state, scope_of(framework)).empty();
  if (!tenant.empty() && !policy.bursting() && !is_run_by_root) {
    if (has_limit_above(state, role, "mem"))
      made.set_caps_memory(true);
    if (has_limit_above(state, role, "disk"))
      made.set_disk_role(role);
  }
  if (!is_secure)
    return made;
  made.set_role(role);
  if (!tenant.empty() || policy.user_namespace())
    made.set_tenant(tenant.empty() ? role : tenant);
  made.set_host_tmp(tenant.empty() || policy.host_tmp());
  made.set_any_port(tenant.empty() || policy.any_port());
  made.set_agent_registry_login(tenant.empty()
                                || policy.agent_registry_login());
  made.set_any_agent(tenant.empty() || policy.any_agent());
  made.set_user_namespace(policy.user_namespace());
  if (policy.user_namespace())
    made.set_root_id(assigned_root_id(state, role));
  *made.mutable_host_paths() = policy.host_paths();
  return made;
}

void explain_confinement(const cluster_state& state, bool is_secure,
                         session::FrameworkExplanation& explanation) {
  const auto* framework
    = state.find_framework(id_of<framework_id>(explanation.framework_id()));
  if (framework == nullptr)
    return;
  for (const auto& role : roles_of(framework->info)) {
    if (is_scheduler_role(role))
      continue;
    auto policy = effective_policy(state, role);
    auto applied = plan_confinement(state, framework->info, policy, is_secure);
    auto add_cap = [&](const std::string& text) {
      explanation.add_caps(("the task policy of role " + role).append(text));
      explanation.add_cap_roles(role);
    };
    if (policy.has_max_priority())
      add_cap(" allows priorities up to "
              + std::to_string(policy.max_priority()));
    auto add = [&](const std::string& text) {
      add_cap(" has no " + text);
    };
    if (applied.caps_memory())
      add("--bursting, so a task's mem is its limit, whatever its "
          "resourceLimits say");
    if (applied.has_disk_role())
      add("--bursting, so tasks without disk share what is left of the disk "
          "quota");
    if (applied.has_tenant() && !applied.host_tmp())
      add("--host-tmp, so a task has its own /tmp, and cannot write to the "
          "host's files");
    if (applied.has_tenant() && !applied.any_port())
      add("--any-port, so a task cannot listen on the agent's ports that are "
          "not its own");
  }
}

} // namespace agora
