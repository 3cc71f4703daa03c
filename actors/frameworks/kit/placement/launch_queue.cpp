// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/launch_queue.hpp"

#include "actors/scheduler/scheduler_calls.hpp"

#include <utility>

namespace agora::kit {

launch_queue::launch_queue(const std::string& role, commit_queue& commits,
                           const timestamp& now)
  : stated_(commits, now, std::bind_front(&launch_queue::describe, this)),
    commits_(commits),
    now_(now),
    base_role_(role),
    subscribed_{role} {
  // nop
}

void launch_queue::subscribed() {
  stated_.refresh();
  resubscribed();
}

void launch_queue::resubscribed() {
  suppressed_.clear();
  to_revive_ = subscribed_;
}

void launch_queue::want(const std::string& key, task_class kind,
                        const std::string& role) {
  if (stated_.want(key, kind, role) && !kind.needs_demand())
    revive(role);
}

void launch_queue::defer(const std::string& key, const std::string& role,
                         timestamp until) {
  deferred_.emplace(until, role);
  stated_.postpone(key, until);
}

void launch_queue::answer(std::vector<open_offer>& offers, bool was_cut_short) {
  using namespace std::chrono_literals;
  std::vector<v1::OfferID> unused;
  commits_.atomically([&] {
    for (auto& open : offers) {
      // The role is not suppressed, whatever was asked for: an UPDATE_FRAMEWORK
      // takes effect after the calls that follow it.
      if (!open.offer->has_demand())
        suppressed_.erase(open.offer->allocation_info().role());
      if (!open.operations.empty())
        commits_.call(
          calls::accept({open.offer->id()}, std::move(open.operations), 0ms));
      else if (!open.is_in_gang)
        unused.push_back(open.offer->id());
    }
    stated_.flush();
  });
  if (unused.empty())
    return;
  // While the log is behind, the same offers would only be declined again. But
  // a role that takes only the offers for its demands is never revived.
  auto awaits_revive = false;
  if (commits_.bytes() >= launch_backlog_bytes) {
    awaits_revive = true;
    for (const auto& open : offers) {
      cut_short_.insert(open.offer->allocation_info().role());
      awaits_revive = awaits_revive && !open.offer->has_demand();
    }
  }
  declines_.push_back(
    calls::decline(unused, was_cut_short && !awaits_revive ? 100ms : 5'000ms));
}

std::vector<v1::scheduler::Call> launch_queue::take_calls() {
  while (!deferred_.empty() && deferred_.begin()->first <= now_)
    revive(deferred_.extract(deferred_.begin()).value().second);
  if (commits_.bytes() < caught_up_bytes)
    to_revive_.merge(std::exchange(cut_short_, {}));
  role_set used{base_role_};
  role_set wanted;
  for (const auto& entry : stated_.ordinary_roles())
    wanted.insert(entry.first);
  choose_roles(used, wanted);
  used.insert(wanted.begin(), wanted.end());
  std::vector<v1::scheduler::Call> made;
  if (used != subscribed_) {
    auto& update = made.emplace_back();
    update.set_type(v1::scheduler::Call::UPDATE_FRAMEWORK);
    auto& info = *update.mutable_update_framework()->mutable_framework_info();
    info.mutable_roles()->Assign(used.begin(), used.end());
    subscribed_ = std::move(used);
    resubscribed();
    stated_.refresh();
  }
  std::vector<std::string> suppress;
  std::vector<std::string> revived;
  for (const auto& role : subscribed_) {
    if (!wanted.contains(role)) {
      if (suppressed_.insert(role).second)
        suppress.push_back(role);
    } else if (suppressed_.erase(role) > 0 || to_revive_.contains(role)) {
      revived.push_back(role);
    }
  }
  to_revive_.clear();
  // A SUPPRESS goes before the declines, and a REVIVE ends their filters.
  if (!suppress.empty())
    made.push_back(calls::suppress(suppress));
  for (auto& decline : std::exchange(declines_, {}))
    made.push_back(std::move(decline));
  if (!revived.empty())
    made.push_back(calls::revive(revived));
  stated_.flush();
  return made;
}

std::optional<timestamp> launch_queue::next_deadline() const {
  // The end of a commit is no input, so nothing else may show the log's
  // progress.
  constexpr timestamp backlog_check_interval = 50;
  auto next = stated_.next_deadline();
  if (!cut_short_.empty())
    next = earliest({next, now_ + backlog_check_interval});
  return deferred_.empty() ? next : earliest({next, deferred_.begin()->first});
}

} // namespace agora::kit
