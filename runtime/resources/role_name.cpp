// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/role_name.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/resources/text_reader.hpp"

#include <algorithm>
#include <string>

namespace agora {

status check_role_path(std::string_view role) {
  constexpr size_t bytes_limit = 255;
  auto wrong = [&](const std::string& why) {
    return fail(errc::invalid_argument, "role " + quoted(role) + " " + why);
  };
  if (role == "*")
    return {};
  if (role.empty() || role.size() > bytes_limit)
    return wrong("must have 1 to 255 bytes");
  if (valid_utf8(role) != role
      || std::ranges::any_of(role, [](unsigned char c) {
           return c <= ' ' || c == '*' || c == 0x7f;
         }))
    return wrong("has a space, a star, a control character or invalid UTF-8");
  for (size_t at = 0; at <= role.size();) {
    auto part = role.substr(at, role.find('/', at) - at);
    if (part.empty())
      return wrong("has an empty part before or after a slash");
    if (part == "." || part == ".." || part.front() == '-')
      return wrong("has a part that is '.' or '..', or begins with '-'");
    at += part.size() + 1;
  }
  return {};
}

} // namespace agora
