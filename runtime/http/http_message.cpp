// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_message.hpp"

#include "runtime/base/text_file.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <memory>

namespace agora {

namespace {

std::optional<std::string> percent_decode(std::string_view text,
                                          bool in_query) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      plain += in_query && text[i] == '+' ? ' ' : text[i];
      continue;
    }
    auto digits = text.substr(i + 1, 2);
    unsigned byte = 0;
    if (std::from_chars(digits.begin(), digits.end(), byte, 16).ptr
          - digits.begin()
        != 2)
      return std::nullopt;
    plain += static_cast<char>(byte);
    i += 2;
  }
  return plain;
}

std::string_view take_until(std::string_view& text, char separator) {
  auto part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

} // namespace

std::string_view field_value(const http_fields& fields, std::string_view name) {
  for (const auto& [key, value] : fields)
    if (key.size() == name.size() && ascii_lower(key) == ascii_lower(name))
      return value;
  return {};
}

void keep_fields(http_fields& fields,
                 std::initializer_list<std::string_view> names) {
  std::erase_if(fields, [&](const auto& field) {
    return std::ranges::count(names, ascii_lower(field.first)) == 0;
  });
}

std::optional<http_target> parse_target(std::string_view target) {
  auto path = percent_decode(take_until(target, '?'), false);
  if (!path)
    return std::nullopt;
  http_target parsed;
  for (std::string_view rest = *path; !rest.empty();)
    if (auto segment = take_until(rest, '/'); !segment.empty())
      parsed.path.emplace_back(segment);
  while (!target.empty()) {
    auto pair = take_until(target, '&');
    auto name = percent_decode(take_until(pair, '='), true);
    auto value = percent_decode(pair, true);
    if (!name || !value)
      return std::nullopt;
    parsed.query.emplace_back(std::move(*name), std::move(*value));
  }
  return parsed;
}

std::string percent_encode(std::string_view text) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string escaped;
  for (auto c : text) {
    auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) != 0
        || std::string_view{"-._~/"}.find(c) != std::string_view::npos)
      escaped += c;
    else
      escaped += {'%', digits[byte >> 4], digits[byte & 0xf]};
  }
  return escaped;
}

bool is_http_url(const std::string& text) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> url{curl_url(),
                                                     curl_url_cleanup};
  return (text.starts_with("http://") || text.starts_with("https://"))
         && text.find('\0') == std::string::npos
         && curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0)
              == CURLUE_OK;
}

} // namespace agora
