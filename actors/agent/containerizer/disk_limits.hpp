// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/containerizer_actor.hpp"

namespace agora {

/// From now on, scans the sandboxes and volumes of isolated containers, and
/// kills those over their limit.
void watch_disks(containerizer_ptr self);

} // namespace agora
