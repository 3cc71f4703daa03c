// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

// The commands that VolumeWork runs in an app, or in its scratch copy.

namespace agora {

/// Runs the work's command in the app's container once the runner is ready,
/// tells the runner how it has ended, and kills it if the runner ends first.
void tend_app_command(containerizer_ptr self, const container_id& id,
                      container_id command = {});

} // namespace agora
