// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/placement_planner.hpp"

#include "agora/v1/demands.pb.h"

namespace agora::kit {

/// The demand for a request's tasks, without a name. It tells the allocator
/// all that the planner would refuse, so that no task is preempted in vain.
/// Its count is 0 if a demand cannot describe them.
v1::Demand demand_of(const placement_request& request,
                     const std::string& label);

} // namespace agora::kit
