// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/state.pb.h"

// The keys that Agora adds to an app: see docs/running/stateful-apps.md.

namespace agora::service {

/// In the sandbox of every instance.
inline constexpr auto task_description_file = ".task.json";

/// Of an app's files after expansion.
inline constexpr size_t config_files_bytes = size_t{500} << 10;

/// Adds those of the keys that `app` uses and `definition` lacks.
void add_extension_keys(const App& app, json_value& definition);

/// The part of that for health checks, which match by position and protocol.
void add_check_keys(const App& app, json_value& definition);

void set_extension_defaults(json_value& definition);

/// Makes the ids of `addresses` absolute.
/// @pre The app's own id is.
void resolve_address_ids(App& app, const std::string& path, findings& found);

void validate_extensions(const Spec& spec, const std::string& path,
                         findings& found);

/// Checks what scaling or an update may break.
/// @param before Null for a new app.
void validate_extension_change(const App* before, const App& after,
                               findings& found);

} // namespace agora::service
