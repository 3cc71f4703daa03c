// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/doctor/survey.hpp"
#include "tools/agora/output/console.hpp"

namespace agora::doctor {

/// Adds roles, tasks and logs to `seen`, redacts it, and writes it as JSON.
/// What cannot be read is named in the file and on standard error.
/// @returns errc::io_failed.
status write_bundle(const tool_settings& tool, const survey& cluster,
                    Snapshot seen, const std::string& file);

} // namespace agora::doctor
