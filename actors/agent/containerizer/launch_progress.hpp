// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

namespace agora {

/// What a container's pull fetches, for people: "image nginx:1.27".
std::string pulled_name(const container_start& what);

/// Tells a new container's owner what its start waits for, if its configuration
/// asks for that. Each report becomes a status update, so a start that takes
/// under a second has none.
void report_waits(containerizer_ptr self, const held_container& which);

/// Calls `then` with how far a container's pull is, for people; empty if that
/// is not known.
void read_pull_progress(containerizer_ptr self, const container_id& id,
                        const std::function<void(const std::string&)>& then);

} // namespace agora
