// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

namespace agora {

/// Carries out container_phase::configuring: writes the command's files once
/// all have their content.
void configure_container(containerizer_ptr self, held_container& which);

/// Fails a container that still waits for a file.
void stop_awaiting_files(containerizer_ptr self, const container_id& id);

caf::result<caf::ok_atom> update_container_files(containerizer_ptr self,
                                                 sandbox_write what);

} // namespace agora
