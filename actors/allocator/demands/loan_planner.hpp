// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_context.hpp"

// Lending to and from frameworks that state no demands.

namespace agora::demands {

/// Finds the clients whose guarantees are not lent, and those that take
/// revocable resources.
void classify_clients(context& at);

/// Preempts borrowers until the guarantees that are not lent are free again.
void reclaim_guarantees(context& at);

/// Offers what ordinary offers had to leave as revocable resources.
void offer_loans(context& at, std::vector<planned_offer>& offers);

} // namespace agora::demands
