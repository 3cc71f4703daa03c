// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/activity.hpp"

#include <algorithm>

namespace agora {

namespace {

using turn_time = turn_counter::clock::time_point;
using turn_seconds = std::chrono::duration<double>;

turn_time window_start(turn_time now) {
  return now - now.time_since_epoch() % turn_counter::window;
}

turn_time recent_start(turn_time now) {
  return window_start(now) - turn_counter::window;
}

} // namespace

void turn_counter::move_to(clock::time_point now) {
  if (now - present_start_ < window)
    return;
  previous_ = now - present_start_ < 2 * window ? present_ : sums{};
  present_ = {};
  present_start_ = window_start(now);
}

void turn_counter::add(uint64_t done, clock::time_point began,
                       clock::time_point ended) {
  move_to(ended);
  total_.done += done;
  total_.busy += ended - began;
  present_.done += done;
  present_.longest = std::max(present_.longest, ended - began);
  // Each window gets its part of a long turn, or its share would exceed 1.
  present_.busy += ended - std::clamp(present_start_, began, ended);
  if (began < present_start_)
    previous_.busy += std::min<clock::duration>(present_start_ - began, window);
}

void turn_counter::read(clock::time_point now, work_load& load) const {
  auto moved = *this;
  moved.move_to(now);
  const auto& present = moved.present_;
  const auto& previous = moved.previous_;
  const turn_seconds span = now - recent_start(now);
  load.done += total_.done;
  load.busy_time += total_.busy;
  load.per_second
    += static_cast<double>(present.done + previous.done) / span.count();
  load.busy += (present.busy + previous.busy) / span;
  load.longest_turn
    = std::max({load.longest_turn, present.longest, previous.longest});
}

void turn_counter::read_running(clock::time_point began, clock::time_point now,
                                work_load& load) {
  auto since = recent_start(now);
  ++load.running;
  load.oldest_turn = std::max(load.oldest_turn, now - began);
  load.longest_turn = std::max(load.longest_turn, now - began);
  load.busy += (now - std::max(began, since)) / turn_seconds{now - since};
}

} // namespace agora
