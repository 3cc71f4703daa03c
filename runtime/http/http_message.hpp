// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/session/principal.pb.h"

#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace agora {

namespace session {
class Principal;
} // namespace session

/// Headers or query parameters, in order. Names may repeat.
using http_fields = std::vector<std::pair<std::string, std::string>>;

struct http_request {
  std::string method = "GET";
  /// At a server the path and query as sent; at a client the whole URL.
  std::string target;
  http_fields headers;
  std::string body;
  /// At a server: the client's address.
  std::string peer;
  /// At a secure server: who asks.
  std::shared_ptr<const session::Principal> principal = {};
};

struct http_response {
  int status = 200;
  http_fields headers = {};
  std::string body = {};
};

/// The first value under `name`, whatever its case; empty if there is none.
std::string_view field_value(const http_fields& fields, std::string_view name);

/// Removes all fields but those with these lower-case names.
void keep_fields(http_fields& fields,
                 std::initializer_list<std::string_view> names);

/// A request's target, split and percent-decoded.
struct http_target {
  /// Without empty segments, so that doubled and trailing slashes do no harm.
  std::vector<std::string> path;
  http_fields query;
};

/// Nothing if an escape is malformed.
std::optional<http_target> parse_target(std::string_view target);

/// Escapes all but unreserved characters and '/'.
std::string percent_encode(std::string_view text);

/// The server that a URL names, as libcurl will see it when it connects.
struct url_origin {
  std::string scheme;
  /// HOST or HOST:PORT.
  std::string authority;
  bool has_user = false;

  std::string text() const {
    return scheme.empty() ? "" : scheme + "://" + authority;
  }
};

/// All parts are empty if `text` is no URL.
url_origin origin_of_url(const std::string& text);

/// Whether `text` is an http or https URL with a host.
bool is_http_url(const std::string& text);

} // namespace agora
