// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/actor/master_actor.hpp"

namespace agora {

/// Has the state of an old release backed up, and then proposes the raise of
/// its version. Does nothing unless `upgrade` is set; call it at each tick.
void continue_upgrade(master_ptr self);

} // namespace agora
