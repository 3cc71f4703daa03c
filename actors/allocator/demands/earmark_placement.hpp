// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_state.hpp"

namespace agora::demands {

using claim_map = std::map<agent_number, resources>;

/// The agents where least is missing for the earmark's tasks, beside older
/// earmarks. Empty unless all tasks fit.
claim_map choose_claims(const demand_state& state, const earmark& mark);

} // namespace agora::demands
