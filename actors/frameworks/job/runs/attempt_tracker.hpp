// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/state/job_context.hpp"

namespace agora::jobs {

/// Applies status updates to attempts, and asks the master about those whose
/// state is in doubt. It never concludes anything from silence.
class attempt_tracker {
public:
  explicit attempt_tracker(job_context& context) : context_(context) {
    // nop
  }

  /// Whether the task is the latest attempt of an index in progress.
  bool knows(const std::string& task) const;

  /// Also acknowledges the update, and kills a task that should not run.
  void take_update(const v1::TaskStatus& update);

  /// Asks about a task until the master reports that it has started or ended.
  void doubt(const std::string& task);

  /// After a subscription: updates, launches and kills may have been lost.
  void doubt_all();

  void reconcile_if_due();

  std::optional<timestamp> next_deadline() const {
    return doubted_.empty() ? std::nullopt : std::optional{reconcile_at_};
  }

private:
  void take_stray(const v1::TaskStatus& update);
  bool awaits_original(const v1::TaskStatus& update);

  job_context& context_;
  /// By task: when reconciliation first said that it has failed, or 0.
  std::map<std::string, timestamp> doubted_;
  timestamp reconcile_at_ = 0;
  timestamp pause_ = 0;
};

} // namespace agora::jobs
