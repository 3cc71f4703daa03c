// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/placement_planner.hpp"
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

kit::task_class class_of(const Spec& spec);

/// What new instances need, given those that exist. It has no count and no ids.
kit::placement_request request_for(const Spec& spec,
                                   const service_context& context,
                                   const service_entry& service);

/// The demand that `count` new instances would state, for a dry run.
v1::Demand demand_for(const Spec& spec, const service_context& context,
                      const service_entry& service, size_t count);

/// Also says where the instances run, so that the master spreads the new ones.
v1::Demand demand_with_replicas(const kit::placement_request& request,
                                const service_entry& service,
                                const std::string& label);

} // namespace agora::service
