// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

// A container with a user namespace closes the directory of its role's volumes
// to the host's users. The role's other containers then reach their volumes
// only by mounts, which need namespaces.

namespace agora {

/// Whether it reaches its volumes by the host's paths, and not by mounts.
bool uses_host_paths(containerizer_ptr self, const container_start& what);

/// Asks for isolation if one of its volumes is closed, or is about to be.
void isolate_for_closed_volumes(containerizer_ptr self, container_start& what);

/// Refuses a container that could not reach its volumes, or that would cut a
/// running one off from its own.
status check_closed_volumes(containerizer_ptr self,
                            const container_start& what);

} // namespace agora
