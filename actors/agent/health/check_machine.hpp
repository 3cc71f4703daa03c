// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/health/network_probe.hpp"
#include "runtime/base/deadline_queue.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

namespace agora {

using check_output
  = std::variant<network_probe, container_start, container_signal,
                 containers_forget, check_report>;

/// Schedules the checks of one agent's tasks and turns their results into
/// transitions. No clock and no I/O.
///
///     unknown --all checks pass--> healthy <--> unhealthy --limit--> killed
///        +--a check fails after its grace period----^
class check_machine {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void start(checks_start what, time_point now);
  void stop(const task_key& task);

  /// Ignored for an attempt that has timed out or whose task has stopped.
  void attempt_ended(const probe_done& result, time_point now);
  void container_changed(const container_event& event, time_point now);
  void tick(time_point now);

  std::optional<time_point> next_deadline() const {
    return due_.next();
  }

  std::vector<check_output> take_outputs() {
    return std::exchange(outputs_, {});
  }

  /// If set, says whether a backup has paused a container since that time.
  std::function<bool(const container_id&, time_point)> was_paused_since;

private:
  struct check {
    /// A CheckInfo is held in this form, too.
    v1::HealthCheck definition;
    bool decides_health = true;
    time_point grace_end;
    /// Set while it makes extra attempts, which end with its first success.
    std::optional<time_point> hurried_since = {};
    /// An attempt that begins earlier is extra, and its failure does not count.
    time_point regular_at = {};
    time_point began_at = {};
    /// The extra attempts that must still pass, with the one that counts.
    uint32_t missing_confirmations = 0;
    std::optional<bool> passing = {};
    uint32_t failures = 0;
    uint32_t early_retries = 0;
    /// In flight; 0 for none.
    uint64_t attempt = 0;
  };

  struct checked_task {
    std::vector<check> checks;
    container_start context;
    std::optional<bool> healthy;
    v1::CheckStatusInfo check_status;
    std::string network_namespace;
    std::vector<std::string> addresses;
    /// As in check_report.
    container_id port_owner;
  };

  using check_key = std::pair<task_key, size_t>;

  void begin_attempt(const check_key& key, time_point now);
  void abandon_attempt(const checked_task& task, check& which);
  std::chrono::milliseconds hurried_pause(const check& which,
                                          time_point now) const;
  static std::chrono::milliseconds
  regular_pause(check& which, const probe_done& result, time_point now);
  void finish_attempt(const check_key& key, const probe_done& result,
                      time_point now);
  void judge_health(const task_key& key, checked_task& task, check& which,
                    const probe_done& result, time_point now);
  void judge_check(const task_key& key, checked_task& task, const check& which,
                   const probe_done& result);

  std::map<task_key, checked_task> tasks_;
  std::map<uint64_t, check_key> attempts_;
  std::map<container_id, uint64_t> commands_;
  /// The checks with `hurried` that have yet to pass.
  std::set<check_key> hurried_;
  /// The next attempt, or the timeout of the one in flight.
  deadline_queue<check_key> due_;
  uint64_t last_attempt_ = 0;
  std::vector<check_output> outputs_;
};

} // namespace agora
