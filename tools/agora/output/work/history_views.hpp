// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "tools/agora/output/views.hpp"

#include <string>

namespace agora {

/// How two definitions of an app or a pod differ: a list of {key, from, to}.
/// A key is a path such as "env.PORT"; a value that is not set is null.
json_array changes_between(const json_value& before, const json_value& after);

/// Whether one of those changes is not of the number of instances.
bool changes_config(const json_array& changes);

/// "instances: 2 -> 3".
std::string change_text(const json_value& change);

/// Of a list of {version, changes}. The oldest has no changes.
std::string history_view(const json_array& versions, const view_style& style);

/// Of the list in GET /agora/deleted.
std::string deleted_view(const json_array& deleted, const view_style& style);

} // namespace agora
