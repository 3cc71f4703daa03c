// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_context.hpp"

// The life of holds after they were granted.

namespace agora::demands {

/// Ends the demand's holds that are lost or have timed out, and rescinds its
/// offers that have timed out.
void expire_holds(context& at, demand& what);

/// Offers the demand's holds that are ready, and rescinds the offers that the
/// others have waited for too long.
void offer_holds(context& at, demand& what, std::vector<planned_offer>& offers);

} // namespace agora::demands
