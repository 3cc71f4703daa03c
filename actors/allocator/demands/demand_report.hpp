// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_context.hpp"

namespace agora::demands {

/// Appends the demand's status if it has changed since the last call.
void report_status(context& at, demand& what, std::vector<demand_status>& to);

} // namespace agora::demands
