// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/health.hpp"
#include "actors/frameworks/service/balancing/answer_judge.hpp"
#include "actors/frameworks/service/service_parts.hpp"

namespace agora::service {

/// How many instances a service should have, and how many work.
struct instance_counts {
  size_t wanted = 0;
  size_t available = 0;
  /// The available ones that have run for `minReadySeconds`.
  size_t lasting = 0;

  /// "1 of 2 instances are available".
  [[nodiscard]] std::string text() const;
};

/// It runs, and has neither passed nor failed its checks.
bool awaits_checks(const instance& one);

/// The one place that decides the health of apps and pods. It serves one
/// request, and must not outlive a change of the state.
class health_judge {
public:
  static constexpr timestamp default_stuck_after = 600'000;

  /// @param stuck_after A deployment without progress is then overdue.
  explicit health_judge(const service_parts& view,
                        timestamp stuck_after = default_stuck_after)
    : view_(view), stuck_after_(stuck_after) {
    // nop
  }

  /// The first state that holds of: crashing, failing, halted, never fits,
  /// overdue, waiting for room, deploying, waiting, unknown, fine.
  kit::health health_of(const service_entry& service);

  [[nodiscard]] instance_counts counts_of(const service_entry& service) const;

  /// Why the deployment that waits for the service is overdue; empty if it is
  /// not.
  std::string overdue_reason(const service_entry& service);

  /// Whether a crash is one that nobody should wait out: the program cannot be
  /// started, or the app has no check that could show a recovery. With
  /// dockerDefaults, failed pulls and an unhealthy instance count too.
  [[nodiscard]] bool needs_change(const service_entry& service) const;

  [[nodiscard]] answer_survey answers_of(const service_entry& service) const {
    return answer_judge{view_.context, view_.balancers, service}.survey();
  }

  /// "all 42 requests of the last minute failed"; empty unless most did.
  [[nodiscard]] std::string failed_requests(const service_entry& service) const;

private:
  kit::health health_of_instances(const service_entry& service,
                                  const Spec& spec, uint64_t restarts,
                                  const answer_survey& answers) const;
  timestamp last_progress(const deployment& lock);

  const service_parts& view_;
  timestamp stuck_after_;
  /// By deployment. Each service of a large one would otherwise walk them all.
  std::map<std::string, timestamp> progress_;
};

} // namespace agora::service
