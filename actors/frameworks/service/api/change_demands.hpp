// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// The most room that a prepared change needs beyond what runs, as one
/// v1::Demand in JSON for each service that grows. The master can tell from
/// them what the change would preempt.
json_array demands_of_change(const service_change& change,
                             const service_context& context);

} // namespace agora::service
