// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/http/route_pattern.hpp"
#include "runtime/security/authorization.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// A route table is an array or a vector of http_route. Its API authorizes the
// match, calls the handler, and words the errors.

namespace agora {

template <class Handler>
struct http_route {
  /// Such as "PUT, PATCH"; empty for any. GET includes HEAD.
  std::string_view methods;
  /// See match_route.
  std::string_view pattern;
  /// What the route does, for logs and the audit log.
  std::string_view action;
  /// What a client needs to reach the handler.
  permission needs;
  Handler handler;
};

template <class Route>
struct route_match {
  /// Null if no route has both the path and the method.
  const Route* route = nullptr;
  std::vector<std::string> captures = {};
  /// Without a route: the methods that the path has.
  std::vector<std::string> allowed = {};

  /// Only a known client learns which routes exist.
  permission needs() const {
    return route != nullptr ? route->needs : permission::identify;
  }

  /// The answer without a route: 404, or 405 with an Allow header.
  /// @param error Makes the API's response from a status and a message.
  template <class Format>
  http_response refusal(Format error) const {
    if (allowed.empty()) {
      http_response missing = error(404, "URI not found");
      missing.headers.emplace_back(codes::error_header, codes::unknown_request);
      return missing;
    }
    http_response response = error(405, "Method not allowed");
    response.headers.emplace_back("Allow", join_words(allowed, ", "));
    return response;
  }
};

/// Finds the first route that matches. The result points into `table`.
template <class Table>
route_match<typename Table::value_type>
find_http_route(const Table& table, std::string_view method,
                std::span<const std::string> path) {
  route_match<typename Table::value_type> missed;
  for (const auto& route : table) {
    auto captures = match_route(route.pattern, path);
    if (!captures)
      continue;
    auto methods = split_words(route.methods, ", ");
    if (methods.empty()
        || std::ranges::count(methods, method == "HEAD" ? "GET" : method) > 0)
      return {&route, std::move(*captures)};
    for (auto& other : methods)
      if (std::ranges::count(missed.allowed, other) == 0)
        missed.allowed.push_back(std::move(other));
  }
  return missed;
}

/// The answer to GET /help: lines of "METHOD /PATTERN ACTION PERMISSION".
template <class Table>
http_response list_http_routes(const Table& table) {
  http_response list{200, {{"Content-Type", "text/plain"}}};
  for (const auto& route : table)
    for (const auto& method :
         split_words(route.methods.empty() ? "*" : route.methods, ", ")) {
      list.body.append(method).append(" /").append(route.pattern);
      list.body.append(" ").append(route.action);
      list.body.append(" ").append(name_of(route.needs)).append("\n");
    }
  return list;
}

} // namespace agora
