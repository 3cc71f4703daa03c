// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/services/requests/model_sender.hpp"

#include <deque>

namespace agora::simulation {

enum class request_fault : uint8_t {
  leader_crashes,
  /// Its steps go on afterwards, although another master may lead by then.
  leader_freezes,
  /// From the other masters. It still reaches the scheduler.
  leader_is_cut_off,
  scheduler_crashes,
  answer_is_lost,
  sender_is_lost,
  sender_is_interrupted,
  operator_cancels,
  second_request,
};

/// Strikes at seeded calls of requests, and repairs what it has broken.
class request_faults {
public:
  /// @param send_another Starts a second request.
  request_faults(request_links& links, simulated_books& books,
                 std::function<void()> send_another);

  /// Chooses up to three faults for the calls from now on.
  void arm(model_sender& victim);

  /// Drops the faults that have not struck yet, and blocks until all is
  /// repaired.
  void heal();

  /// How many of these have struck since arm().
  [[nodiscard]] size_t count(std::initializer_list<request_fault> faults) const;

  /// Of the whole run.
  [[nodiscard]] std::vector<std::pair<std::string, uint64_t>> sums() const;

private:
  struct pending_fault {
    request_fault fault;
    /// It counts only the calls that change something.
    bool awaits_changes;
    uint64_t calls_left;
  };

  void count_call(bool is_change);
  void strike(request_fault fault);
  void harm_leader(request_fault fault);
  void crash_scheduler();
  void repair_after(world::duration time, std::function<void()> repair);

  request_links& links_;
  simulated_books& books_;
  std::function<void()> send_another_;
  random_source random_;
  model_sender* victim_ = nullptr;
  /// Each counts the calls after the one before it.
  std::deque<pending_fault> pending_;
  std::vector<request_fault> struck_;
  std::map<request_fault, uint64_t> totals_;
  world::time_point repaired_at_;
};

} // namespace agora::simulation
