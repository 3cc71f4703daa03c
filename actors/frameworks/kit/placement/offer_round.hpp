// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "actors/frameworks/kit/placement/unused_offer.hpp"

#include <list>

namespace agora::kit {

/// Bounds the launches that wait for the log.
inline constexpr size_t launch_backlog_bytes = size_t{4} << 20;
/// Below this, a log that was behind has caught up.
inline constexpr size_t caught_up_bytes = launch_backlog_bytes / 4;

/// One batch of offers, while waiting tasks take their turns at it.
struct offer_round {
  /// @param batch Must outlive this.
  offer_round(const v1::scheduler::Event::Offers& batch,
              const commit_queue& commits)
    : offers(batch.offers().begin(), batch.offers().end()),
      backlog(commits.bytes()) {
    // nop
  }

  /// Whether further launches would outrun the log.
  bool is_full() const {
    return backlog >= launch_backlog_bytes;
  }

  /// Goes round `line`, so that many equal tasks hold up no others.
  /// @param take_turn Returns whether its argument wants another turn.
  template <class Contender, class Turn>
  void take_turns(std::list<Contender> line, Turn take_turn) const {
    while (!line.empty() && !is_full())
      line.remove_if([&](Contender& who) {
        return !is_full() && !take_turn(who);
      });
  }

  /// Adds the refusals of `plan` to `last`, which keeps the newest `limit`.
  void note_refusals(const placement_plan& plan,
                     const placement_request& request, int64_t now,
                     std::deque<unused_offer>& last, size_t limit) const {
    for (const auto& refused : plan.refusals)
      if (refused.reasons.any())
        remember_unused(last, make_unused_offer(offers[refused.offer], refused,
                                                request, now));
    while (last.size() > limit)
      last.pop_front();
  }

  std::vector<open_offer> offers;
  /// The bytes that wait for the log. Each launch adds to it.
  size_t backlog;
};

} // namespace agora::kit
