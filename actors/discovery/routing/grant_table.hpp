// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/routing/shared_name.hpp"

namespace agora::discovery {

/// The roles that a name is granted to.
using grantees = std::set<std::string>;

/// Whether a tenant may use a name: it is a grantee, or is above or below one.
/// A null `granted` admits all.
bool admits(const grantees* granted, const std::string& tenant);

/// Earlier releases have stored only the framework.
std::string role_of(const catalog::Tenants::Tenant& tenant);

/// What the roots say of their tenants: roles, service ports and grants. No
/// part of it comes from a tenant's scheduler. Tenants are named by their role;
/// the empty one stands for the administrator's own frameworks.
class grant_table {
public:
  /// Replaces what `root` has said.
  /// @returns whether anything has changed.
  bool put(const std::string& root, catalog::Tenants said);

  const std::map<std::string, catalog::Tenants>& roots() const {
    return roots_;
  }

  const std::map<shared_name, grantees>& grants() const {
    return grants_;
  }

  /// The narrowest grant that contains `name`; null if there is none.
  const grantees* find(const shared_name& name) const;

  const std::string& tenant_of(const catalog::Service& service) const;

  /// False if the port is outside of what the root has given the tenant.
  /// One whose range a restore has lost may use any but another tenant's.
  bool has_port(const std::string& tenant, uint16_t port) const;

private:
  void index(const catalog::Tenants& said);

  std::map<std::string, catalog::Tenants> roots_;
  std::map<shared_name, grantees> grants_;
  /// By the framework's name.
  std::map<std::string, std::string> roles_;
  std::map<std::string, catalog::Tenants::Ports, std::less<>> ports_;
};

} // namespace agora::discovery
