// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"

// How a project reaches the operators that run some of its services. Its token
// can neither deploy a framework nor find one.

namespace agora::service {

/// Deploys the operator that comes with Agora, unless it exists.
http_response start_operator(api_call& call);

/// Passes /agora/operators/NAME/ROUTE on to that managed framework, which
/// decides what the client may do.
kit::route_result forward_to_operator(const service_parts& view,
                                      const kit::api_call& call);

} // namespace agora::service
