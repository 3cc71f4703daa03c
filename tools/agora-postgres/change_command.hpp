// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin_tool.hpp"
#include "arguments.hpp"

namespace postgres {

/// Checks a create, an update, an upgrade or a restore --as, and builds the
/// image that it needs.
/// @returns the database once the operator has accepted the change.
result<json_value> change(const admin_tool& agora, const arguments& given);

} // namespace postgres
