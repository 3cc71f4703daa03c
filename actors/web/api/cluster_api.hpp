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

// A route of the web UI shows the data of a route below /agora/v1, its twin.
// These functions take the twin's operationId.

/// A route that admits the clients that its twin admits.
leader_routes::row beside_twin(std::string_view twin, const char* methods,
                               const char* path, lane where,
                               leader_routes::handler handle);

/// Sends the twin's request.
/// @param parameters Of its query; empty ones are left out. If its path has a
///        parameter, that is the first.
result<session::ToolResponse>
ask_twin(master_reader& reader, const exchange& asked, std::string_view twin,
         http_fields parameters = {}, const std::string& body = {});

/// The twin's own answer, without pages.
answer serve_twin(std::string_view twin, master_reader& reader,
                  const exchange& asked);

/// The header's value, for ToolRequest.idempotency_key; empty without one.
/// @returns errc::invalid_argument.
result<std::string> idempotency_key_of(const exchange& asked);

} // namespace agora::web
