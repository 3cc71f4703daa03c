// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

namespace agora {

/// For a backup of the form "paused": copies its volumes once the runner has
/// opened the repository, and tells the runner the outcome. So an app is not
/// paused for a repository that is down. It gives up if the runner ends.
void tend_paused_copy(containerizer_ptr self, const container_id& id);

} // namespace agora
