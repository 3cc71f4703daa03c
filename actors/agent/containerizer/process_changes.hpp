// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/containerizer_actor.hpp"

namespace agora {

/// Passes an event of a container's process, puller or fetcher to its machine.
void process_changed(containerizer_ptr self, const process_event& event);

} // namespace agora
