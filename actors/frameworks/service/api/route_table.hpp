// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"

#include <span>

namespace agora::service {

/// Who answers a route.
enum class route_kind : uint8_t {
  /// The active scheduler, by the route's handler.
  handler,
  /// The same, with a JSON body.
  handler_with_body,
  /// The same, for a heartbeat, which is not logged.
  heartbeat,
  /// The active scheduler's event hub; a standby redirects.
  events,
  /// The same, with the changes of the catalog.
  catalog_events,
  /// The events that the hub still has.
  recent_events,
  /// A tenant's scheduler, by way of the active root.
  tenant,
  /// The process that is asked, whatever its role.
  ping,
  metrics,
};

struct api_route {
  std::string_view method;
  /// See match_route.
  std::string_view pattern;
  /// What it does, for logs and for authorization.
  std::string_view action;
  route_kind kind;
  http_response (*handler)(api_call&) = nullptr;

  bool writes() const {
    return method != "GET";
  }

  /// What a client needs, for the role of the scheduler that serves it.
  permission needs() const;
};

/// Every route. The first that matches is taken.
std::span<const api_route> api_routes();

struct routed_request {
  /// Null if there is no such route; `refusal` says why.
  const api_route* route = nullptr;
  std::vector<std::string> captures = {};
  http_fields query = {};
  http_response refusal = {};
};

routed_request find_route(const http_request& request);

/// Parses the body, runs the route's handler, and adds its warnings to the
/// response as Agora-Warning headers.
http_response run_route(const api_route& route, api_call& call);

} // namespace agora::service
