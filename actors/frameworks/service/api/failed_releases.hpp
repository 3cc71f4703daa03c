// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"

namespace agora::service {

/// Whether the request has `replaceFailed`, and each deployment in its way
/// waits for a failed release that `change` corrects.
bool replaces_failed(const api_call& call, const service_change& change);

/// A forced change cancels whole deployments, so it takes over their other
/// services. They would otherwise stay half upgraded.
/// @returns the ids of those deployments.
json_array take_over_cancelled(service_change& change,
                               const service_table& table);

} // namespace agora::service
