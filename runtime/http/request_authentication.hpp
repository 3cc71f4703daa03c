// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_message.hpp"
#include "runtime/security/authorization.hpp"

namespace agora {

/// What an Authorization header says.
struct http_credential {
  /// A bearer token, or the password of Basic authentication.
  std::string token;
  /// The user of Basic authentication, which must be the token's name.
  std::string name = {};
};

/// Takes "Bearer TOKEN", "Basic BASE64", and "token=TOKEN" as DC/OS clients
/// send it.
/// @returns an empty token for an empty header; errc::unauthenticated.
result<http_credential> parse_authorization(std::string_view header);

/// 401 with a challenge, 403, 429, or 503 if the credential cannot be checked
/// now. The body is a JSON object with a "message".
http_response access_response(const status& refusal);

} // namespace agora
