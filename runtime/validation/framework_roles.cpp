// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/framework_roles.hpp"

#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <set>

namespace agora {

bool is_capable(const v1::FrameworkInfo& info,
                v1::FrameworkInfo::Capability::Type type) {
  return std::ranges::any_of(info.capabilities(), [type](const auto& one) {
    return one.type() == type;
  });
}

bool is_mesos_compatible(const v1::FrameworkInfo& info) {
  return is_capable(info, v1::FrameworkInfo::Capability::MESOS_COMPATIBLE);
}

void make_mesos_compatible(v1::FrameworkInfo& info) {
  if (!is_mesos_compatible(info))
    info.add_capabilities()->set_type(
      v1::FrameworkInfo::Capability::MESOS_COMPATIBLE);
}

// The single role is still what counts for frameworks without MULTI_ROLE.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

std::vector<std::string> roles_of(const v1::FrameworkInfo& info) {
  auto has_no_role
    = is_mesos_compatible(info) && !info.has_role()
      && is_capable(info, v1::FrameworkInfo::Capability::MULTI_ROLE);
  if (info.roles().empty() && !has_no_role)
    return {info.role()};
  const std::set<std::string> roles{info.roles().begin(), info.roles().end()};
  return {roles.begin(), roles.end()};
}

void replace_default_role(v1::FrameworkInfo& info, const std::string& role) {
  if (info.roles().empty() && info.role() == "*")
    info.set_role(role);
  std::ranges::replace(*info.mutable_roles(), "*", role);
  if (auto& filters = *info.mutable_offer_filters(); filters.contains("*")) {
    filters[role] = v1::OfferFilters{filters.at("*")};
    filters.erase("*");
  }
}

#pragma GCC diagnostic pop

std::string scope_of(const v1::FrameworkInfo& info) {
  auto roles = roles_of(info);
  std::string_view scope = roles.empty() ? std::string_view{} : roles.front();
  for (const auto& role : roles)
    while (!is_within_role(role, scope))
      scope = parent_role(scope);
  return std::string{scope};
}

} // namespace agora
