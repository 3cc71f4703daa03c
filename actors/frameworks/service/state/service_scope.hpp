// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/framework_key.hpp"
#include "runtime/resources/ranges.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora::service {

/// A service framework's place in the tree of frameworks.
struct service_scope {
  std::string name{default_framework_name};
  /// It keeps the catalog and the metrics of the whole cluster.
  bool is_root = false;
  /// See v1::Lineage. Empty unless a parent runs it.
  std::string path = {};
  /// The role of services that name none. Unless it is "*", all lie within it.
  std::string role = "*";
  /// The only service ports that it may use and pass on, if it is restricted.
  std::optional<ranges> service_ports = {};
  /// What its tenants' schedulers run.
  std::vector<std::string> tenant_command = {"agorad", "services"};
  /// As a root, it tells balancers where its tenants' tasks really are.
  bool checks_tenants = false;
  /// For a named network that a definition leaves without a name.
  std::string default_network = {};
  /// By role, as the master has last reported them; see v1::NetworkGrants.
  std::map<std::string, std::vector<std::string>> allowed_networks = {};
  /// The words of --allow-user, for the schedulers that it runs.
  std::string allowed_users = {};

  bool runs_frameworks() const {
    return is_root || !path.empty();
  }
};

} // namespace agora::service
