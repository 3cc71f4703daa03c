// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/scheduler_api.hpp"

#include "runtime/base/text_file.hpp"

namespace agora::kit {

std::string api_call::parameter(std::string_view name) const {
  return std::string{field_value(query, name)};
}

bool api_call::flag(std::string_view name, bool by_default) const {
  auto value = ascii_lower(field_value(query, name));
  return value.empty() ? by_default : value == "true";
}

status check_flags(const http_fields& query,
                   std::initializer_list<const char*> names) {
  // The masters' routes spell it dry_run. To ignore that would apply a change.
  for (const auto& [name, value] : query)
    if (auto lower = ascii_lower(name);
        name != "dryRun"
        && (lower == "dryrun" || lower == "dry_run" || lower == "dry-run"))
      return fail(errc::invalid_argument, "write dryRun in place of " + name);
  for (const auto* name : names) {
    auto value = ascii_lower(field_value(query, name));
    // Marathon's UI sends "scale=". An empty dryRun must not apply a change.
    auto is_given
      = !value.empty()
        || (name == std::string_view{"dryRun"}
            && std::ranges::count(query, name, &http_fields::value_type::first)
                 > 0);
    if (is_given && value != "true" && value != "false")
      return fail(errc::invalid_argument,
                  std::string{name} + " must be true or false");
  }
  return {};
}

bool is_change(const http_request& request) {
  return request.method != "GET" && request.method != "HEAD";
}

http_response json_response(const json_value& body, int status) {
  return {status, {{"Content-Type", "application/json"}}, to_json(body)};
}

http_response text_response(std::string body) {
  return {
    200, {{"Content-Type", "text/plain; charset=utf-8"}}, std::move(body)};
}

http_response message_response(int status, const std::string& message) {
  return json_response(json_object{{"message", message}}, status);
}

http_response unavailable(const std::string& why) {
  auto response = message_response(503, why);
  response.headers.emplace_back("Retry-After", "1");
  return response;
}

http_response not_found(const std::string& kind, const std::string& id) {
  return message_response(404, kind + " '" + id + "' does not exist");
}

void list_response::add(const json_value& item) {
  body_.append(body_.ends_with('[') ? "" : ",").append(to_json(item));
}

http_response list_response::finish(const json_object& more) {
  auto response = json_response({});
  body_.append(more.empty() ? "]" : "],").append(to_json(more), 1);
  response.body = std::move(body_);
  return response;
}

} // namespace agora::kit
