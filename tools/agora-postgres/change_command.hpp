// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin_tool.hpp"
#include "arguments.hpp"

namespace postgres {

/// Checks a create, an update or a restore, and builds the image that it needs.
/// @returns the database once the operator has accepted the change.
result<json_value> change(const admin_tool& agora, const arguments& given);

/// @param db As the operator's API shows it.
result<std::string> primary_task(const json_value& db);

/// The folder of PostgreSQL's programs in its members, with a last '/'.
std::string programs_of(const json_value& db);

} // namespace postgres
