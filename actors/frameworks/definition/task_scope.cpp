// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/task_scope.hpp"

#include "actors/frameworks/definition/network_codec.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora::service {

void validate_scope_role(const App& app, const task_scope& scope,
                         const std::string& path, findings& found) {
  found.require(scope.role == "*" || is_within_role(app.role(), scope.role),
                path + "/role",
                "role " + app.role() + " is outside of role " + scope.role
                  + ", which " + scope.path + " has");
}

bool use_default_network(App& app, const task_scope& scope,
                         const std::string& path, findings& found) {
  auto& networks = *app.mutable_networks();
  auto nameless = std::ranges::find(networks, std::string{}, &Network::name);
  if (nameless == networks.end()
      || !found.require(!scope.default_network.empty(), path + "/networks",
                        "needs a name, since `agorad services` has no "
                        "--default-network"))
    return false;
  nameless->set_name(scope.default_network);
  validate_networks(app, path, found);
  return true;
}

void validate_network_policy(const App& app,
                             const std::vector<const App*>& stored,
                             const networks_by_role& allowed,
                             const std::string& path, findings& found) {
  auto role = app.role();
  while (!role.empty() && !allowed.contains(role))
    role = std::string{parent_role(role)};
  if (role.empty())
    return;
  for (const auto& network : app.networks()) {
    const auto& name = network.name();
    auto uses_it = [&](const App* one) {
      return std::ranges::count(one->networks(), name, &Network::name) > 0;
    };
    found.require(name.empty() || std::ranges::any_of(stored, uses_it)
                    || std::ranges::count(allowed.at(role), name) > 0,
                  path + "/networks",
                  "the task policy of role " + app.role()
                    + " does not allow the network " + name
                    + "; see `agora policy`");
  }
}

} // namespace agora::service
