// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

// What the actors and lanes of this process do. Any thread may read it, even
// while an actor is stuck, and no decision does.

namespace agora {

/// Of the actors of one kind, or the lanes of one name. They work in turns: an
/// actor handles the messages that have waited, and a lane runs one job.
struct work_load {
  /// Messages or jobs, since the process has started.
  uint64_t done = 0;
  uint64_t refused = 0;
  std::chrono::nanoseconds busy_time{};
  uint64_t waiting = 0;
  /// The turns in progress, and the age of the oldest.
  uint64_t running = 0;
  std::chrono::nanoseconds oldest_turn{};
  /// These three are recent, and include the turns in progress.
  double per_second = 0;
  double busy = 0;
  std::chrono::nanoseconds longest_turn{};
  /// Of an actor's oldest job that has not ended.
  std::string awaited_lane = {};
  std::chrono::nanoseconds awaited{};
};

/// By name.
using work_loads = std::map<std::string, work_load>;

/// Counts turns. Recent figures are of the present window and the one before,
/// so no thread has to sample them. Not thread-safe.
class turn_counter {
public:
  using clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds window{10};

  void add(uint64_t done, clock::time_point began, clock::time_point ended);

  /// Adds the turns that have ended to `load`.
  void read(clock::time_point now, work_load& load) const;

  /// Adds a turn in progress to `load`.
  static void read_running(clock::time_point began, clock::time_point now,
                           work_load& load);

private:
  struct sums {
    uint64_t done = 0;
    clock::duration busy{};
    clock::duration longest{};
  };

  /// Makes the window of `now` the present one.
  void move_to(clock::time_point now);

  sums total_;
  sums present_;
  sums previous_;
  clock::time_point present_start_;
};

/// Adds the actors that workers run, which leaves out detached ones.
void read_actor_loads(work_loads& actors);

/// Adds the lanes, and which of their jobs the actors wait for.
void read_lane_loads(work_loads& lanes, work_loads& actors);

/// The name of the actor that the calling thread runs; empty for none.
std::string_view running_actor();

} // namespace agora
