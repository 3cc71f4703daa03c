// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database.hpp"

namespace postgres {

/// What a project's file asks of its database, beyond what that has.
struct project_plan {
  /// A command line of this program, without its name. Empty for no change.
  std::vector<std::string> command;
  /// For people.
  json_array changes;
  json_array warnings;
};

/// A file never takes from a database what its data may need: its version, its
/// size, an extension or its backups. It cannot name an image or a setting,
/// with which it could read the repository's keys.
/// @param service With the `keys` of x-agora.postgres, and the `image`.
/// @param wanted Null for a new database.
result<project_plan> plan_for_project(const std::string& id,
                                      const json_value& service,
                                      const json_value& wanted);

} // namespace postgres
