// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_context.hpp"

// What follows when a framework uses its room, or does not. A framework with a
// constraint that the allocator cannot see must not cause endless preemption.

namespace agora::demands {

/// Resources that are no longer on offer to a client.
struct offer_answer {
  framework_id framework;
  client_number client = 0;
  resources amount = {};
  bool used = false;
  std::optional<std::chrono::nanoseconds> refuse_for = {};
};

/// Settles the demands' offers that the answer was to. The allocator knows no
/// offer ids, so it goes by amounts.
void note_answer(context& at, agent_room& room, const offer_answer& answer);

/// The framework does not want the offer.
void note_refused(context& at, demand_offer& offer,
                  std::chrono::nanoseconds avoid_for);

/// The demand's victims for this agent, if any, died for nothing. Returns
/// whether there were any.
bool pause_after_waste(context& at, demand& what, agent_number agent);

/// The framework has withdrawn a demand whose victims died for nothing.
void note_withdrawal(context& at, const framework_id& framework);

} // namespace agora::demands
