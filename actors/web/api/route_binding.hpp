// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/api/api_routes.hpp"
#include "runtime/http/http_message.hpp"

namespace agora::web {

using field_type = google::protobuf::FieldDescriptor;

/// Something that a client sets.
struct route_parameter {
  enum place_type : uint8_t { path, query, body };

  std::string name;
  place_type place;
  /// From the request's message down to it. Empty for a string of no message.
  std::vector<const field_type*> fields = {};
};

/// Those of `takes`; the path's come first, in its order.
std::vector<route_parameter> parameters_of(const api_route& route);

/// The field itself, or the text of an id such as AgentID.
const field_type* plain_field(const field_type* field);

/// The parameters of the query that are true or false, and no field of the
/// row's request: dry_run, force and only_new.
std::vector<std::string> switches_of(const api_route& route);

bool needs_body(const api_route& route);

/// Makes the row's request. It leaves `after` and `limit` to cut_page if the
/// route has page_keys.
/// @param captures The values of the path's parameters.
/// @returns errc::invalid_argument or errc::malformed_message, also for each
///          parameter or key that the route does not take.
result<session::ToolRequest>
bind_request(const api_route& route, const std::vector<std::string>& captures,
             const http_fields& query, const std::string& body);

} // namespace agora::web
