// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// Does a task's VolumeWork in its sandbox: see
/// runtime/backup/runner_protocol.hpp.
/// @returns the exit status. The last line of standard error has the cause.
int run_volume_work();

} // namespace agora
