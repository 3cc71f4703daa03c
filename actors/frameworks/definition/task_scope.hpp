// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"

#include "agora/service/definitions.pb.h"

#include <map>

namespace agora::service {

/// As the master has last reported them; see v1::NetworkGrants.
using networks_by_role = std::map<std::string, std::vector<std::string>>;

/// What a scheduler's place in the tree of frameworks allows its tasks.
struct task_scope {
  /// See v1::Lineage. Empty unless a parent runs it.
  std::string path = {};
  /// The role of tasks that name none. Unless it is "*", all lie within it.
  std::string role = "*";
  /// For a named network that a definition leaves without a name.
  std::string default_network = {};
  networks_by_role allowed_networks = {};
};

void validate_scope_role(const App& app, const task_scope& scope,
                         const std::string& path, findings& found);

/// @returns whether a network lacked its name and has it now.
/// @pre The app has a named network.
bool use_default_network(App& app, const task_scope& scope,
                         const std::string& path, findings& found);

/// The master enforces the policy. This check only tells the user at once.
/// @param stored Their networks pass: a withdrawn network must not block a
/// scale-down, a suspension or a rollback.
void validate_network_policy(const App& app,
                             const std::vector<const App*>& stored,
                             const networks_by_role& allowed,
                             const std::string& path, findings& found);

} // namespace agora::service
