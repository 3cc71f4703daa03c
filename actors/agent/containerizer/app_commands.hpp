// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

// The commands that VolumeWork runs in an app, or in its scratch copy.

namespace agora {

/// How often the agent looks at a runner that may need it.
inline constexpr std::chrono::milliseconds tending_interval{50};

/// Whether the runner has opened runner::log. `files` is runner::directory.
bool is_runner_ready(const std::filesystem::path& files);

/// Sets runner::end. Only the first outcome counts.
bool tell_runner(const std::filesystem::path& files,
                 const std::string& outcome);

/// Runs the work's command in the app's container once the runner is ready,
/// tells the runner how it has ended, and kills it if the runner ends first.
void tend_app_command(containerizer_ptr self, const container_id& id,
                      container_id command = {});

} // namespace agora
