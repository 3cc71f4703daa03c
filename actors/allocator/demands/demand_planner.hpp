// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_context.hpp"

namespace agora::demands {

/// One whole plan: the offers for demands, then the ordinary ones, then the
/// revocable ones. All else goes to demand_state::decisions.
std::vector<planned_offer> plan_with_demands(context at);

/// The status and the victims that a new demand would have. Changes nothing.
demand_decisions preview(context at, const framework_id& framework,
                         const demand_spec& spec);

} // namespace agora::demands
