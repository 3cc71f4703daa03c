// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/agent_options.hpp"
#include "actors/agent/sandbox/sandbox_files.hpp"

#include <cstddef>
#include <filesystem>

namespace agora {

/// Carries out `plan`, and logs what fails. Blocks.
/// @returns how many sandboxes were removed.
size_t remove_sandboxes(sandbox_files& files, const sandbox_remove& plan);

/// Collects sandboxes for an agent that cannot open its store because the disk
/// is full. The shims' records tell which tasks still run.
/// @returns how many were removed.
size_t collect_sandboxes_offline(const std::filesystem::path& work_dir,
                                 const sandbox_gc_settings& settings);

} // namespace agora
