// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resources_codec.hpp"

#include "agora/session/listings.pb.h"
#include "agora/v1/demands.pb.h"

// What the master would offer of a listed agent, for drills and rebalancing.

namespace agora::drill {

/// Empty if the list is malformed.
resources amount_of(const wire_resources& list);

/// Whether `name` is its advertised host, or its machine's full or short name.
bool is_on_machine(const session::AgentSummary& agent, const std::string& name);

/// An offer without resources, for constraints.
v1::Offer place_of(const session::AgentSummary& agent);

/// The part of `pool` that any task of `role` may take.
resources usable_in(const resources& pool, const std::string& role);

/// Whether the master would offer the agent to `owner`, with these features.
bool is_able_to_run(const session::AgentSummary& agent,
                    const session::FrameworkSummary& owner,
                    const v1::Demand::Needs& needs);

} // namespace agora::drill
