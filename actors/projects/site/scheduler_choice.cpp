// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/scheduler_choice.hpp"

#include "actors/frameworks/service/framework_key.hpp"
#include "runtime/contract/markers.hpp"

#include <map>

namespace agora {

namespace {

result<session::FrameworkSummary>
subscribed_tenant(const session::FrameworkList& all, const std::string& path) {
  auto tenant = planning::find_managed(all, path, "tenant");
  if (!tenant)
    return tenant.error();
  // Another scheduler may have its last address by now.
  if (tenant->state() != "connected")
    return fail(errc::unreachable,
                "the scheduler of tenant " + path
                  + " is not subscribed; `agora explain framework " + path
                  + "` says why");
  if (!tenant->lineage().declaration().has_tenancy())
    return fail(errc::not_found, path + " is a framework, but no tenant");
  return tenant;
}

result<session::FrameworkSummary>
tenant_with_role(const session::FrameworkList& all, const std::string& role) {
  for (const auto& framework : all.frameworks())
    if (const auto& declared = framework.lineage().declaration();
        declared.has_tenancy() && declared.role() == role)
      return framework;
  return fail(errc::unreachable,
              "this token is limited to the role " + role
                + ", which has no scheduler. A role belongs to a tenant, not "
                  "to a group of apps; use a token without --role, or see "
                  "`agora tenant create`");
}

} // namespace

result<session::FrameworkSummary>
find_scheduler(const session::FrameworkList& all, const std::string& tenant,
               const std::string& name,
               const std::function<std::string()>& own_role) {
  if (!tenant.empty())
    return subscribed_tenant(all, tenant);
  std::map<std::string, const session::FrameworkSummary*> roots;
  for (const auto& framework : all.frameworks())
    // Keys are unique; names are not.
    if (framework.key()
        == std::string{service_key_prefix} + framework.info().name())
      roots[framework.info().name()] = &framework;
  auto meant
    = name.empty() ? std::string{service::default_framework_name} : name;
  if (roots.contains(meant))
    return *roots.at(meant);
  if (name.empty() && roots.size() == 1)
    return *roots.begin()->second;
  if (roots.empty()) {
    // A tenant's token shows no root, but its own scheduler.
    if (auto role = own_role(); !role.empty())
      return tenant_with_role(all, role);
    return fail(errc::unreachable, "the cluster has no service framework; "
                                   "`agorad services` starts one");
  }
  std::string names;
  for (const auto& entry : roots)
    names.append(" ").append(entry.first);
  return fail(errc::invalid_config, "--services: choose one of" + names);
}

} // namespace agora
