// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_context.hpp"

// Earmarks keep small tasks from starving a large demand. An earmark covers all
// tasks that must start together or none, so two gangs cannot deadlock.

namespace agora::demands {

/// The earmarks whose room the demand may not take.
std::vector<const earmark*> barriers_of(context& at, const demand& what);

/// The demand has got a hold, which ends its earmark and may pass others.
void note_served(context& at, demand& what);

/// The earmarks that the demand may pass because its role has a lower share.
size_t count_yielding(context& at, const demand& what);

/// Makes ordinary offers of earmarked room to such roles.
void offer_yielded_room(context& at, std::vector<planned_offer>& offers);

void end_earmark(context& at, const demand& what);

/// Ends the earmarks that have timed out, and moves the others to the agents
/// where least is missing.
void update_earmarks(context& at);

/// Gives an earmark to the first starving demand of each top-level role.
void grant_earmarks(context& at);

} // namespace agora::demands
