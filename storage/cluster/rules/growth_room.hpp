// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

namespace agora {

/// Fails with errc::invalid_resources if `change` reserves disk for a volume to
/// grow, and the agent lacks that disk. The text names a move that would help.
status check_growth_room(const cluster_state& state, const agent_record& agent,
                         const session::ChangeResources& change);

} // namespace agora
