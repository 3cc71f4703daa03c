// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_message.hpp"

#include "runtime/base/text_file.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <memory>

namespace agora {

namespace {

using curl_text = std::unique_ptr<char, void (*)(void*)>;
using curl_url_ptr = std::unique_ptr<CURLU, void (*)(CURLU*)>;

std::optional<std::string> percent_decode(std::string_view text,
                                          bool in_query) {
  std::string coded{text};
  if (in_query)
    std::ranges::replace(coded, '+', ' ');
  int size = 0;
  const curl_text plain{curl_easy_unescape(nullptr, coded.c_str(),
                                           static_cast<int>(coded.size()),
                                           &size),
                        curl_free};
  // libcurl passes a malformed escape on. Each other one loses two bytes.
  if (!plain || std::ssize(coded) - size != 2 * std::ranges::count(coded, '%'))
    return std::nullopt;
  return std::string(plain.get(), static_cast<size_t>(size));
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
  const std::string plain{text};
  const curl_text coded{
    curl_easy_escape(nullptr, plain.c_str(), static_cast<int>(plain.size())),
    curl_free};
  std::string escaped = coded ? coded.get() : "";
  for (size_t at = 0; (at = escaped.find("%2F", at)) != std::string::npos;)
    escaped.replace(at, 3, "/");
  return escaped;
}

url_origin origin_of_url(const std::string& text) {
  const curl_url_ptr url{curl_url(), curl_url_cleanup};
  auto part = [&url](CURLUPart which) {
    char* value = nullptr;
    curl_url_get(url.get(), which, &value, 0);
    const curl_text owner{value, curl_free};
    return std::string{owner ? value : ""};
  };
  if (curl_url_set(url.get(), CURLUPART_URL, text.c_str(),
                   CURLU_NON_SUPPORT_SCHEME | CURLU_ALLOW_SPACE)
      != CURLUE_OK)
    return {};
  auto port = part(CURLUPART_PORT);
  return {.scheme = part(CURLUPART_SCHEME),
          .authority = part(CURLUPART_HOST) + (port.empty() ? "" : ":" + port),
          .has_user
          = !(part(CURLUPART_USER) + part(CURLUPART_PASSWORD)).empty()};
}

bool is_http_url(const std::string& text) {
  const curl_url_ptr url{curl_url(), curl_url_cleanup};
  return (text.starts_with("http://") || text.starts_with("https://"))
         && text.find('\0') == std::string::npos
         && curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0)
              == CURLUE_OK;
}

} // namespace agora
