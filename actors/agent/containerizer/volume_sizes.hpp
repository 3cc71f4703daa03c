// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/containerizer_actor.hpp"

// A task names its volumes with the sizes that they had at its launch. The
// master reports their present sizes, which are the limits.

namespace agora {

/// Raises the sizes in all containers.
void take_volume_sizes(containerizer_ptr self, session::VolumeSizes sizes);

/// Raises the sizes of `volumes` to those that the master has reported.
void use_present_sizes(containerizer_ptr self,
                       std::vector<resource_tag>& volumes);

/// The same for a recovered container. Its volumes have no limit until the
/// agent has attached, or it could be killed for a size that no longer holds.
void await_volume_sizes(containerizer_ptr self, container_reattach& what);

} // namespace agora
