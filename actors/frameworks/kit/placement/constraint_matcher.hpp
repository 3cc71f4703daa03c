// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/placement/constraint_matcher.hpp"

namespace agora::kit {

// The master judges the agents for a demand by the same rules.
using placement_rules::bare_offer;
using placement_rules::constraint;
using placement_rules::constraint_matcher;
using placement_rules::crowding;
using placement_rules::task_place;

} // namespace agora::kit
