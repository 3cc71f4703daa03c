// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

#include "agora/volume/transfers.pb.h"

namespace agora {

/// Turns a wish with `undoes` into one for the volumes that have retained data,
/// on the agent that has it. `undoes` then is that data's owner.
/// @returns errc::conflict if there is nothing to bring back.
status resolve_undo(const cluster_state& state,
                    volume::SetTransfer::Wanted& wanted);

} // namespace agora
