// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_context.hpp"

// How the master's changes affect demands. The planner calls these two around
// its own handling of each change.

namespace agora::demands {

/// Lets go of what the change is about to remove.
void before_change(context& at, const allocation_change& change);

void after_change(context& at, const allocation_change& change);

} // namespace agora::demands
