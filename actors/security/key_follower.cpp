// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/key_follower.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/security/crypto.hpp"

#include <utility>

namespace agora {

namespace {

constexpr std::chrono::seconds key_poll_interval{3};
/// Each refusal is audited.
constexpr std::chrono::seconds refused_poll_interval{10};
/// For an agent that is cut off when a rotation ends, and is not asked again.
constexpr std::chrono::minutes agent_poll_interval{5};

} // namespace

status key_follower::take_answer(const result<session::ToolResponse>& answer,
                                 certificate_keeper& keeper) {
  is_asking_ = false;
  auto refusal = answer ? error_of(*answer) : answer.error();
  is_refused_ = is_access_refusal(refusal);
  if (refusal) {
    if (master_)
      master_->try_staged_key();
    return is_refused_ ? refusal : status{};
  }
  const auto& update = answer->token().keys();
  is_rotating_ = update.is_rotating();
  if (master_) {
    master_->take(update);
    return {};
  }
  keeper.follow(update.ca());
  if (!client_)
    return {};
  auto before = client_->material().ca;
  auto ca = without_superseded(before, update.ca()) + update.ca();
  return ca == before ? status{} : client_->update({ca});
}

bool key_follower::is_due(certificate_keeper& keeper,
                          clock::time_point now) const {
  auto waited = now - asked_at_;
  auto has_changed = keeper.context()->material() != reported_;
  if (!master_ && !client_)
    return keeper.context()->take_review_request()
           || (is_rotating_ && (has_changed || waited >= agent_poll_interval));
  if (is_refused_)
    return has_changed || waited >= refused_poll_interval;
  return is_rotating_ || waited >= key_poll_interval
         || (master_ && master_->is_rotating());
}

std::optional<session::ToolRequest>
key_follower::next_report(certificate_keeper& keeper, clock::time_point now) {
  if (is_asking_ || !is_due(keeper, now))
    return std::nullopt;
  if (process_.empty())
    process_ = encode_hex(secure_random(8));
  session::ToolRequest request;
  auto& report = *request.mutable_check_token()->mutable_keys()
    = keeper.report();
  report.set_process(process_);
  if (master_)
    master_->add_to(report);
  reported_ = keeper.context()->material();
  asked_at_ = now;
  is_asking_ = true;
  return request;
}

void key_follower::follow(
  const std::optional<result<session::ToolResponse>>& answer,
  certificate_keeper& keeper) {
  if (answer)
    warn_once(take_answer(*answer, keeper));
  if (master_)
    master_->update(keeper);
}

void key_follower::store(const certificate_keeper& keeper,
                         access_guard& guard) {
  if (!master_)
    return;
  warn_once(master_->store(keeper));
  // This ends the sessions that were opened under a retired CA.
  auto ca = keeper.context()->material().ca;
  if (std::exchange(checked_ca_, ca) != ca)
    guard.recheck(true);
}

void key_follower::warn_once(const status& problem) {
  if (problem
      && std::exchange(last_problem_, text_of(problem)) != text_of(problem))
    logfmt::warn("cannot follow the cluster's keys reason=\"{}\"",
                 last_problem_);
}

} // namespace agora
