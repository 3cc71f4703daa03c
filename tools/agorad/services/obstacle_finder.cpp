// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/obstacle_finder.hpp"

#include "actors/frameworks/definition/launch/launch_obstacles.hpp"
#include "runtime/workers/await_answer.hpp"

namespace agora {

namespace {

using obstacle_clock = std::chrono::steady_clock;

/// For one plan, which may take many requests.
constexpr std::chrono::seconds obstacles_timeout{10};

result<session::ToolResponse> ask_until(const masters_actor& masters,
                                        obstacle_clock::time_point deadline,
                                        const session::ToolRequest& request) {
  auto left
    = std::chrono::ceil<std::chrono::seconds>(deadline - obstacle_clock::now());
  if (left.count() <= 0)
    return fail(errc::timeout, "no answer in time");
  auto answer = await_answer<session::ToolResponse>(masters, left, request);
  if (answer && answer->has_error())
    return fail(errc::conflict, answer->error().text());
  return answer;
}

} // namespace

void obstacle_finder::find(json_value plan, const http_reply_ptr& reply) {
  auto job = [masters = masters_, plan = std::move(plan), reply] {
    auto deadline = obstacle_clock::now() + obstacles_timeout;
    auto found = service::find_obstacles(
      std::bind_front(ask_until, masters, deadline), plan);
    reply->send(
      found ? kit::json_response(json_object{{"obstacles", std::move(*found)}})
            : kit::message_response(422, text_of(found.error())));
  };
  if (!plans_.post(std::move(job)))
    reply->send(kit::unavailable("Too many plans are being checked"));
}

} // namespace agora
