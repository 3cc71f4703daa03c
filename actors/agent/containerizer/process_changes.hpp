// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"
#include "actors/agent/containerizer/containerizer_actor.hpp"

namespace agora {

/// Passes an event of a container's process, puller or fetcher to its machine.
void process_changed(containerizer_ptr self, const process_event& event);

/// Calls `then` with the last line of a helper or runner, which says why it
/// failed.
void read_last_line(containerizer_ptr self, const held_container& which,
                    const std::function<void(const std::string&)>& then);

} // namespace agora
