// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin_tool.hpp"
#include "arguments.hpp"

namespace postgres {

/// A restore in place, an undo, an import or an upgrade.
/// @returns the database once that has succeeded, or with --no-wait once it
/// runs
///          by itself.
result<json_value> replace_members(const admin_tool& agora,
                                   const arguments& given);

/// @returns the database once its old members serve again.
result<json_value> cancel_replacement(const admin_tool& agora,
                                      const arguments& given);

/// Fails unless a user at a terminal agrees. A script is not asked.
status check_confirmed(const arguments& given, const std::string& question);

} // namespace postgres
