// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/scheduler_api.hpp"

namespace agora::kit {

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

} // namespace agora::kit
