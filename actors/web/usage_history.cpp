// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/usage_history.hpp"

#include "actors/web/master_routes.hpp"
#include "actors/web/summaries.hpp"
#include "runtime/base/stoppable_sleep.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/base/words.hpp"

namespace agora::web {

namespace {

constexpr std::chrono::seconds sample_interval{5};
constexpr size_t samples_limit = std::chrono::hours{1} / sample_interval;

} // namespace

std::string usage_history::to_json() {
  std::call_once(started_, [this] {
    sample();
    sampler_ = std::jthread{[this](const std::stop_token& stop) {
      while (sleep_unless_stopped(stop, sample_interval))
        sample();
    }};
  });
  const std::lock_guard guard{mutex_};
  return R"({"samples":[)" + join_words({samples_.begin(), samples_.end()}, ",")
         + "]}";
}

void usage_history::sample() {
  session::ToolRequest request;
  request.mutable_get_status();
  request.set_may_be_old(true);
  auto response = master_reader{node_, nullptr}.ask(std::move(request));
  if (!response)
    return;
  json_stream out;
  out.object().key("time").number(
    to_seconds(to_nanoseconds(std::chrono::system_clock::now())));
  write_scalars(out, "total", response->status().total());
  write_scalars(out, "used", response->status().used());
  const std::lock_guard guard{mutex_};
  samples_.push_back(out.end().take());
  if (samples_.size() > samples_limit)
    samples_.pop_front();
}

} // namespace agora::web
