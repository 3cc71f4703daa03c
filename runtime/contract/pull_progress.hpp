// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// In a container's directory. `agora-fetch image` writes a phrase there, such
/// as "12 MiB downloaded", and the agent adds it to the task's status.
inline constexpr const char* pull_progress_file = "pull-progress";

} // namespace agora
