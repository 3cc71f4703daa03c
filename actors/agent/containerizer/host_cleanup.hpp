// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

namespace agora {

/// See container_host::note_image_data. It only logs a failure. Blocks.
void note_image_data(container_host& host, const container_start& what);

/// Removes what the host has of a container that is over.
/// @param networks Names its networks, if they are known, for a lane of their
/// own.
/// @param failures Of earlier attempts.
void clean_up_stray(containerizer_ptr self, const container_id& id,
                    const std::string& networks = {}, int failures = 0);

/// Follows the host's `clean_up`: removes the container's files, or tries again
/// later if that has failed.
void finish_clean_up(containerizer_ptr self, const container_id& id,
                     const status& cleaned, const std::string& networks,
                     int failures = 0);

/// The phase `cleaning` of a container.
void clean_up_ended(containerizer_ptr self, const held_container& which,
                    const lane_slot& lane);

/// See container_host.
void expire_kept_files(containerizer_ptr self);

} // namespace agora
