// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/obstacle_finder.hpp"

#include "actors/frameworks/definition/launch/launch_obstacles.hpp"

#include <future>

namespace agora {

namespace {

using obstacle_clock = std::chrono::steady_clock;

/// For one plan, which may take many requests.
constexpr std::chrono::seconds obstacles_timeout{10};
constexpr size_t waiting_plans_limit = 16;

result<session::ToolResponse> ask_until(const master_link& link,
                                        const session::ToolRequest& request,
                                        obstacle_clock::time_point deadline,
                                        const std::stop_token& stop) {
  auto promise
    = std::make_shared<std::promise<result<session::ToolResponse>>>();
  auto future = promise->get_future();
  link.ask(request, [promise](result<session::ToolResponse> answer) {
    promise->set_value(std::move(answer));
  });
  auto is_over = [&] {
    return stop.stop_requested() || obstacle_clock::now() > deadline;
  };
  while (!is_over())
    if (future.wait_for(std::chrono::milliseconds{100})
        == std::future_status::ready) {
      auto answer = future.get();
      if (answer && answer->has_error())
        return fail(errc::conflict, answer->error().text());
      return answer;
    }
  return fail(errc::timeout, "no answer in time");
}

} // namespace

obstacle_finder::obstacle_finder(caf::actor_system& system,
                                 std::vector<node_address> masters)
  : system_(system), masters_(std::move(masters)) {
  // nop
}

void obstacle_finder::find(json_value plan, http_reply_ptr reply) {
  const std::lock_guard guard{mutex_};
  if (waiting_.size() >= waiting_plans_limit)
    return reply->send(kit::unavailable("Too many plans are being checked"));
  std::call_once(started_, [this] {
    thread_ = std::jthread{std::bind_front(&obstacle_finder::serve, this)};
  });
  waiting_.emplace_back(std::move(plan), std::move(reply));
  has_work_.notify_one();
}

void obstacle_finder::stop() {
  // No later request may start the thread.
  std::call_once(started_, [] {});
  thread_ = {};
}

void obstacle_finder::serve(const std::stop_token& stop) {
  auto credentials = process_credentials();
  const master_link link{system_, masters_,
                         credentials ? *credentials : nullptr};
  auto is_wanted = [this] {
    return !waiting_.empty();
  };
  for (std::unique_lock lock{mutex_};
       has_work_.wait(lock, stop, is_wanted) && !stop.stop_requested();
       lock.lock()) {
    auto [plan, reply] = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    auto deadline = obstacle_clock::now() + obstacles_timeout;
    auto found = service::find_obstacles(
      [&](const session::ToolRequest& request) {
        return ask_until(link, request, deadline, stop);
      },
      plan);
    reply->send(
      found ? kit::json_response(json_object{{"obstacles", std::move(*found)}})
            : kit::message_response(422, text_of(found.error())));
  }
}

} // namespace agora
