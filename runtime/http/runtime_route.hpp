// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_server.hpp"

// Each node answers this route on its HTTP server's thread, so that no stuck
// actor keeps it from answering.

namespace agora {

inline constexpr const char* runtime_path = "/agora/v1/runtime";

/// This process's NodeRuntime, for a client that may view it.
http_response runtime_response(const std::string& node);

/// Puts the route before `others`, for a server whose routes are in an actor.
/// @param role A client needs the permission `view` for it; empty: the cluster.
http_server::handler with_runtime_route(std::string node, std::string role,
                                        http_server::handler others);

} // namespace agora
