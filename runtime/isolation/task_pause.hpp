// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/process_identity.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace agora {

/// The processes of one container.
struct pause_target {
  /// Its cgroup, if that has the freezer of v2.
  std::string cgroup;
  /// Otherwise the descendants of this process get SIGSTOP.
  process_identity shim = {};
};

/// Calls `work` while no process of the targets runs or is within a system
/// call. It blocks.
///
/// A second process ends the pause at the deadline, or as soon as this one
/// dies. So neither a hanging disk nor a killed agent leaves an app paused.
/// @param guard_program It calls guard_pause if its first argument is "resume".
/// @returns errc::timeout if the pause has not lasted until `work` was done.
status run_while_paused(const std::vector<pause_target>& targets,
                        std::chrono::steady_clock::time_point deadline,
                        const std::string& guard_program,
                        const std::function<status()>& work);

/// That second process. `words` are its further arguments.
void guard_pause(const std::vector<std::string>& words);

/// Lets the target go on. It need not be paused.
void resume_task(const pause_target& target);

} // namespace agora
