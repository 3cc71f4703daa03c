// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/request_body.hpp"

#include "actors/frameworks/definition/definition_keys.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/yaml/yaml_reader.hpp"

namespace agora::service {

std::optional<http_response> parse_request_body(api_call& call) {
  // YAML is slow to parse, and the scheduler does nothing else meanwhile.
  constexpr size_t yaml_bytes_limit = size_t{128} << 10;
  constexpr size_t expanded_bytes_limit = size_t{16} << 20;
  auto text = decode_text(call.request.body);
  // Only a type that names YAML is trusted: clients send others by default.
  auto type = ascii_lower(field_value(call.request.headers, "Content-Type"));
  auto is_yaml = type.find("yaml") != std::string::npos
                 || (text && looks_like_yaml(*text));
  if (is_yaml && text && text->size() > yaml_bytes_limit)
    return message_response(
      413, "YAML may have 128 KiB; send JSON, or use `agora app deploy`");
  auto body = !text     ? text.error()
              : is_yaml ? parse_yaml(*text, expanded_bytes_limit)
                        : parse_authored_json(*text);
  if (!body)
    return json_response(
      json_object{{"message", is_yaml ? "Invalid YAML" : "Invalid JSON"},
                  {"details", text_of(body.error())}},
      400);
  warn_of_repeated_keys(*body, call.found);
  call.body = std::move(*body);
  return std::nullopt;
}

} // namespace agora::service
