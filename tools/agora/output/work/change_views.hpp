// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "tools/agora/output/views.hpp"

#include <string>

namespace agora {

// The `changes` of a dry run, for people.

/// "app /web of tenant search".
std::string changed_object_name(const json_value& change);

/// A line for each object, and one for each of its fields.
std::string changes_view(const json_array& changes, const view_style& style);

/// The same with only the names of the keys and variables that an update
/// changes, and the domains that it takes away. A pipeline's log must not get
/// their values.
std::string changed_names_view(const json_array& changes,
                               const view_style& style);

/// "1 to create, 2 to update (1 with a restart), 0 to delete, 7 unchanged".
std::string changes_summary(const json_array& changes, size_t unchanged);

} // namespace agora
