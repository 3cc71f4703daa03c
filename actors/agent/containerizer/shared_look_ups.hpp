// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

// All instances of a new version resolve its tag, and a puller for each would
// cost more than the rest of their starts. So one asks the registry, and the
// others look into the cache again when it has ended.

namespace agora {

/// For a container that needs a pull. The wait is short, because a kill cannot
/// end it, and it shows no progress.
/// @returns whether it waits, and is then provisioned again.
bool await_look_up(containerizer_ptr self, held_container& which);

/// Its puller has ended.
void end_look_up(containerizer_ptr self, const held_container& which);

} // namespace agora
