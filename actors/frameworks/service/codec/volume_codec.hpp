// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/state.pb.h"

#include <string>

namespace agora::service {

/// Gives a resident definition Marathon's defaults, and a role. The strategies
/// are in `scheduling`; the upgrade's key differs between apps and pods.
void set_resident_defaults(json_value& definition, json_value& scheduling,
                           const char* upgrade_key);

/// @param volumes_path Where the definition has its list of volumes.
void validate_residency(const App& app, const std::string& path,
                        const std::string& volumes_path, findings& found);

void validate_mounts(const Pod& pod, const Container& container,
                     const std::string& path, findings& found);

/// Whether it writes a shared volume, or mounts an external one.
bool has_exclusive_mount(const json_value& app);

/// Makes an instance end before its successor starts: two versions of a
/// database must not write the same files.
void set_writer_defaults(json_value& app);

} // namespace agora::service
