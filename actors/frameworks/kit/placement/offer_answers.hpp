// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/demand_table.hpp"
#include "actors/frameworks/kit/placement/open_offer.hpp"

namespace agora::kit {

/// Bounds the launches that wait for the log.
inline constexpr size_t launch_backlog_bytes = size_t{4} << 20;

/// Accepts the offers that have operations, behind the writes in `commits`, and
/// adds the DECLINE of the others to `direct_calls`. The lowered demands follow
/// in the same commit, or the master would preempt for tasks that are launched.
/// @param was_cut_short Not all tasks were tried, so offers should return soon.
void answer_offers(std::vector<open_offer>& offers, bool was_cut_short,
                   commit_queue& commits, demand_table& demands,
                   std::vector<v1::scheduler::Call>& direct_calls);

/// Adds the calls of a role_subscription. A SUPPRESS goes before the declines,
/// and a REVIVE ends their filters.
void add_role_calls(std::vector<v1::scheduler::Call> role_calls,
                    std::vector<v1::scheduler::Call>& direct_calls);

} // namespace agora::kit
