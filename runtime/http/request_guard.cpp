// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/request_guard.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/contract/release_window.hpp"

#include <arpa/inet.h>

#include <algorithm>

namespace agora {

namespace {

bool is_own_host(const std::string& authority,
                 const std::vector<std::string>& names) {
  in6_addr address{};
  if (authority.starts_with('['))
    return ::inet_pton(AF_INET6,
                       authority.substr(1, authority.find(']') - 1).c_str(),
                       &address)
           == 1;
  auto host = authority.substr(0, authority.find(':'));
  return host == "localhost"
         || ::inet_pton(AF_INET, host.c_str(), &address) == 1
         || std::ranges::any_of(names, [&](const std::string& name) {
              return ascii_lower(name) == host;
            });
}

} // namespace

status check_request_origin(const http_request& request,
                            const http_server_options& options) {
  auto host = ascii_lower(field_value(request.headers, "Host"));
  if (!options.any_host && !host.empty()
      && !is_own_host(host, options.host_names))
    return fail(errc::permission_denied,
                "The Host header does not name this server");
  auto origin = ascii_lower(field_value(request.headers, "Origin"));
  if (!origin.empty() && origin != "http://" + host
      && origin != "https://" + host)
    return fail(errc::permission_denied, "Cross-origin requests are refused");
  return {};
}

std::optional<http_response> release_refusal(std::string_view software) {
  auto refused = check_release(software);
  if (!refused)
    return std::nullopt;
  return http_response{409,
                       {{"Content-Type", "application/json"},
                        {codes::error_header, codes::of(refused)}},
                       R"({"message":")" + text_of(refused) + "\"}"};
}

} // namespace agora
