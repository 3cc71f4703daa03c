// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/allocation_state.hpp"
#include "actors/local_messages.hpp"

#include <vector>

namespace agora {

/// Makes offers until no client can be offered any agent, looking only at what
/// has changed since the last plan. They count as offered from here on.
///
/// Agents are visited in a ring, which begins behind the last agent whose offer
/// was cut by quota. So a role with little room sees one agent after the other.
std::vector<planned_offer> plan_offers(allocation_state& state);

} // namespace agora
