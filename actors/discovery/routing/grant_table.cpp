// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/grant_table.hpp"

#include "actors/discovery/port_ranges.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora::discovery {

bool admits(const grantees* granted, const std::string& tenant) {
  return granted == nullptr
         || std::ranges::any_of(*granted, [&](const std::string& role) {
              return is_within_role(tenant, role)
                     || is_within_role(role, tenant);
            });
}

std::string role_of(const catalog::Tenants::Tenant& tenant) {
  return tenant.has_role()
           ? tenant.role()
           : join_words(split_words(tenant.framework(), "."), "/");
}

bool grant_table::put(const std::string& root, catalog::Tenants said) {
  auto& known = roots_[root];
  for (auto& one : *said.mutable_items())
    one.clear_url();
  if (said.grants().items().empty())
    said.clear_grants();
  auto has_changed = said.SerializeAsString() != known.SerializeAsString();
  known = std::move(said);
  if (known.ByteSizeLong() == 0)
    roots_.erase(root);
  if (!has_changed)
    return false;
  grants_.clear();
  roles_.clear();
  ports_.clear();
  for (const auto& entry : roots_)
    index(entry.second);
  return true;
}

void grant_table::index(const catalog::Tenants& said) {
  using type = shared_name::type;
  for (const auto& one : said.items()) {
    roles_.emplace(one.framework(), role_of(one));
    if (one.has_service_ports())
      ports_[role_of(one)] = one.service_ports();
  }
  for (const auto& grant : said.grants().items()) {
    for (const auto& host : grant.hosts())
      if (auto name = parse_name(type::host, host);
          name.is_zone() && is_host_pattern(name.text))
        grants_[name].insert(grant.role());
    for (const auto& file : grant.certificates())
      grants_[parse_name(type::certificate, file)].insert(grant.role());
  }
}

const grantees* grant_table::find(const shared_name& name) const {
  auto found = grants_.find(name);
  if (name.is_zone())
    for (auto dot = name.text.find('.');
         found == grants_.end() && dot != std::string::npos;
         dot = name.text.find('.', dot + 1))
      found
        = grants_.find({name.what, match_kind::suffix, name.text.substr(dot)});
  return found != grants_.end() ? &found->second : nullptr;
}

const std::string&
grant_table::tenant_of(const catalog::Service& service) const {
  // Services that an older release has stored do not name their tenant.
  auto found = roles_.find(service.framework());
  return found != roles_.end() ? found->second : service.definition().tenant();
}

bool grant_table::has_port(const std::string& tenant, uint16_t port) const {
  auto is_given = [&](const auto& entry) {
    return contains_port(entry.second, port);
  };
  for (std::string_view role = tenant; !role.empty(); role = parent_role(role))
    if (auto found = ports_.find(role); found != ports_.end())
      return is_given(*found);
  return tenant.empty() || std::ranges::none_of(ports_, is_given);
}

} // namespace agora::discovery
