// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/leader_routes.hpp"

namespace agora::web {

/// Adds the routes below /agora/v1.
/// @param version Agora's.
/// @returns what adds their metrics.
std::function<void(std::map<std::string, double>&)>
add_cluster_api(const leader_routes& leader, const std::string& version);

/// The request of the route below /agora/v1 that has this operationId, for a
/// route outside of it that shows the same data. The twin gets the parameter
/// `passed` of `asked`, and no other.
result<session::ToolResponse> ask_twin(master_reader& reader,
                                       const exchange& asked,
                                       std::string_view twin,
                                       const std::string& passed = {});

/// The twin's own answer, without pages.
answer serve_twin(std::string_view twin, master_reader& reader,
                  const exchange& asked);

/// The header's value, for ToolRequest.idempotency_key; empty without one.
/// @returns errc::invalid_argument.
result<std::string> idempotency_key_of(const exchange& asked);

} // namespace agora::web
