// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"
#include "runtime/http/http_proxy.hpp"

namespace agora::web {

/// Marks a request that a master has forwarded.
inline constexpr const char* forwarded_header = "Agora-Forwarded";

/// Adds Retry-After to a 502 or 503, which tells the client that nothing was
/// done, so that it may send a change again.
http_response not_forwarded(http_response refusal);

/// The timeout and that of the proxy's check add up to less than the server's.
inline constexpr proxy_limits forwarding_limits{.requests = 64,
                                                .body_bytes = size_t{16} << 20,
                                                .timeout
                                                = std::chrono::seconds{20}};

/// With a user, a path or a query in it, its owner could choose the route.
bool is_plain_origin(std::string_view origin, bool needs_tls);

/// @param info The answer to GET /v2/info.
status check_identity(const result<http_response>& info,
                      const std::string& framework_id);

/// Lets `to` get the request only after its /v2/info has named this framework,
/// so that a tenant cannot direct requests to other servers.
void require_framework(proxy_destination& to, const std::string& framework_id,
                       const principal_ptr& who);

/// Answers `asked` later, with 502 if the destination fails. A tenant or an
/// agent may have chosen the origin, so its answer cannot redirect, set cookies
/// or become a page of the master's origin.
/// @returns errc::unreachable for an origin that is malformed, or lacks TLS
///          although the client has shown a token.
answer forward_to(http_proxy& proxy, const exchange& asked,
                  proxy_destination to);

/// Relays a JSON call to an agent's operator API, at the client's pace and for
/// as long as both stay. Unlike the proxy's streams, it blocks a thread.
answer relay_call(const exchange& asked, const proxy_destination& to);

} // namespace agora::web
