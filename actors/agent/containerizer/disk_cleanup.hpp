// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/containerizer_actor.hpp"

namespace agora {

// What the containerizer removes from the agent's disk.

/// Removes the volume once no container uses it.
caf::typed_response_promise<caf::ok_atom>
destroy_volume(containerizer_ptr self, const volume_remove& what);

/// Removes the sandboxes that are due, and schedules the next tick.
void look_for_garbage(containerizer_ptr self);

/// The same between two ticks.
/// @pre The containers of the last agent process are known.
void collect_garbage_now(containerizer_ptr self);

caf::typed_response_promise<caf::ok_atom>
restore_retained_volume(containerizer_ptr self, const volume_restore& what);

/// Empties the trash of each disk.
void purge_destroyed_volumes(containerizer_ptr self);

} // namespace agora
