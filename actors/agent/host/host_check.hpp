// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/sandbox/sandbox_files.hpp"
#include "runtime/base/ids.hpp"
#include "runtime/base/result.hpp"

#include <filesystem>

namespace agora {

/// Tries what every launch needs of the machine: creating a sandbox of `agent`,
/// writing in it and in the run directory, and executing the shim. Blocks.
/// @returns what failed, for an operator.
status check_launch_paths(sandbox_files& files,
                          const std::filesystem::path& work_dir,
                          const agent_id& agent,
                          const std::filesystem::path& shim);

} // namespace agora
