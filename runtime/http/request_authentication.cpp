// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/request_authentication.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>

namespace agora {

result<http_credential> parse_authorization(std::string_view header) {
  if (header.empty())
    return http_credential{};
  auto split = std::min(header.find_first_of(" ="), header.size() - 1);
  auto scheme = ascii_lower(header.substr(0, split));
  auto value = trim_blanks(header.substr(split + 1));
  if (scheme == "bearer" || scheme == "token")
    return http_credential{std::string{value}};
  auto pair = scheme == "basic" ? from_base64(value).value_or("") : "";
  auto colon = pair.rfind(':');
  if (colon == std::string::npos)
    return fail(errc::unauthenticated,
                "Authorization must be Bearer TOKEN, or Basic with NAME:TOKEN");
  return http_credential{pair.substr(colon + 1), pair.substr(0, colon)};
}

http_response access_response(const status& refusal) {
  auto text = text_of(refusal);
  std::ranges::replace_if(
    text,
    [](unsigned char c) {
      return c < ' ' || c > '~' || c == '"' || c == '\\';
    },
    '\'');
  http_response response{403,
                         {{"Content-Type", "application/json"}},
                         R"({"message":")" + text + "\"}"};
  if (code_of(refusal) == errc::unauthenticated) {
    response.status = 401;
    response.headers.emplace_back("WWW-Authenticate", R"(Basic realm="agora")");
  } else if (code_of(refusal) != errc::permission_denied) {
    response.status = code_of(refusal) == errc::limit_reached ? 429 : 503;
    response.headers.emplace_back("Retry-After", "1");
  }
  return response;
}

} // namespace agora
