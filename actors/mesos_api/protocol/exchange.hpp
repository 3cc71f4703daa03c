// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_server.hpp"
#include "runtime/security/authorization.hpp"

#include <google/protobuf/message.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace agora::mesos {

/// One request, and the way to answer it.
struct exchange {
  http_request request;
  /// Its path is what follows the route's.
  http_target target;
  http_reply_ptr reply;

  const principal_ptr& who() const {
    return request.principal;
  }

  /// Whether the client has the permission for any role. Its node then decides
  /// on what the request names.
  status check_access(permission what) const {
    return authorize(who(), what, scope_of(who()));
  }

  std::string query(std::string_view name) const {
    return std::string{field_value(target.query, name)};
  }

  /// A query parameter that is a whole number, not below `least`.
  /// @returns errc::invalid_argument.
  result<int64_t> number(std::string_view name, int64_t otherwise,
                         int64_t least = 0) const;
};

/// What a route returns. An error becomes a response by `response_for`.
using answer = result<http_response>;

/// The route answers through `exchange::reply`, now or later.
inline http_response answered() {
  return {0};
}

http_response text_response(int code, std::string text);

http_response response_for(const status& error);

enum class codec : uint8_t { json, protobuf };

const char* media_type(codec format);

inline constexpr const char* recordio_type = "application/recordio";

std::string encode(const google::protobuf::Message& message, codec format);

/// `bytes` as one RecordIO record. Some clients need each in a chunk of its
/// own.
std::shared_ptr<const std::string> to_record(std::string_view bytes);

/// Reads JSON as Mesos does, and checks for required fields.
/// @returns errc::malformed_message, errc::invalid_argument, errc::too_large.
status decode_json(std::string_view text, google::protobuf::Message& message);

/// Reads the body of a call by its Content-Type.
/// @returns the refusal (400, 405, 415), if any.
std::optional<http_response> decode_call(const http_request& request,
                                         google::protobuf::Message& call);

/// What the request's Accept header allows, JSON first; nothing if neither.
std::optional<codec> accepted_codec(const http_request& request);

http_response not_acceptable();

/// 405, unless the request has one of `methods`: "GET, PUT"; empty for any.
std::optional<http_response> check_method(const http_request& request,
                                          std::string_view methods);

} // namespace agora::mesos
