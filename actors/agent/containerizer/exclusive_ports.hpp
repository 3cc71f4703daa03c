// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

// Fails a container whose port a foreign process holds. That process would pass
// the container's health check, and get its requests.

namespace agora {

/// False on an agent without a machine.
bool has_exclusive_ports(containerizer_ptr self, const container_start& what);

/// Whether it must wait until strangers cannot reach its ports.
bool has_guarded_ports(containerizer_ptr self, const container_start& what);

/// Carries out the phase `probing`.
void probe_ports(containerizer_ptr self, const held_container& which);

/// Scans the ports of the running containers for as long as there are any: a
/// foreign process may bind a port before the task does, or after it closed it.
void watch_ports(containerizer_ptr self);

/// Answers ports_verify.
caf::result<caf::ok_atom> verify_ports(containerizer_ptr self,
                                       const container_id& id);

} // namespace agora
