// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/https_poll.hpp"

#include "actors/security/master_link.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>
#include <atomic>

namespace agora::https {

namespace {

constexpr std::chrono::seconds enabled_interval{1};
constexpr std::chrono::seconds disabled_interval{3};
/// The leader audits each refusal, such as that of a revoked token.
constexpr std::chrono::seconds refused_interval{60};

} // namespace

std::string make_poller_name() {
  return std::to_string(to_nanoseconds(std::chrono::system_clock::now())) + "-"
         + encode_hex(secure_random(4));
}

void poll_pace::hurry() {
  if (is_enabled_ && last_error_.empty())
    due_ = {};
}

std::optional<Response>
poll_pace::take(const result<session::ToolResponse>& answer, time_point now) {
  auto bad = answer ? error_of(*answer) : answer.error();
  Response response;
  if (!bad && !response.ParseFromString(answer->https()))
    bad = fail(errc::malformed_message, "the leader's answer is malformed");
  if (bad) {
    if (std::exchange(last_error_, text_of(bad)) != text_of(bad) && is_enabled_)
      logfmt::warn("certificates not followed reason=\"{}\"", last_error_);
    auto is_refused = code_of(bad) == errc::permission_denied
                      || code_of(bad) == errc::unauthenticated;
    due_ = now + (is_refused ? refused_interval : enabled_interval);
    return std::nullopt;
  }
  last_error_.clear();
  // The request has changed the log, and the next one reads the outcome.
  if (answer->has_done())
    return std::nullopt;
  is_enabled_ = response.enabled();
  due_ = now + (is_enabled_ ? enabled_interval : disabled_interval);
  return response;
}

struct leader_poll::exchange {
  result<session::ToolResponse> answer = session::ToolResponse{};
  std::atomic<bool> is_answered = false;
};

leader_poll::leader_poll(std::shared_ptr<const link_slot> masters)
  : masters_(std::move(masters)), name_(make_poller_name()) {
  // nop
}

std::chrono::steady_clock::time_point leader_poll::next_step() const {
  auto soon = std::chrono::steady_clock::now() + poll_pace::shortest;
  return open_ ? soon : std::max(pace_.due_at(), soon);
}

std::optional<Response>
leader_poll::step(const std::function<Request()>& make_request) {
  auto now = std::chrono::steady_clock::now();
  if (auto link = !open_ && now >= pace_.due_at() ? masters_->get() : nullptr) {
    session::ToolRequest request;
    request.set_https(make_request().SerializeAsString());
    open_ = std::make_shared<exchange>();
    link->ask(std::move(request),
              [open = open_](result<session::ToolResponse> answer) {
                open->answer = std::move(answer);
                open->is_answered = true;
              });
  }
  if (!open_ || !open_->is_answered)
    return std::nullopt;
  auto answer = std::move(std::exchange(open_, nullptr)->answer);
  return pace_.take(answer, now);
}

} // namespace agora::https
