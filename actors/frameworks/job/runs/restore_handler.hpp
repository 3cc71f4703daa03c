// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/runs/attempt_tracker.hpp"

namespace agora::jobs {

/// Keeps a restore from a backup from repeating work. It first writes off all
/// that may have run after the backup, and then adopts the tasks that agents
/// still have. It also owns the scheduler's own record.
class restore_handler {
public:
  restore_handler(job_context& context, attempt_tracker& attempts)
    : context_(context), attempts_(attempts) {
    // nop
  }

  status load(const std::string& value);

  /// After each subscription, once the state is loaded.
  void resume();

  /// Until the orphans have been listed, no run starts or ends.
  bool is_recovering() const {
    return record_.recovering();
  }

  /// @returns whether it has taken the event. It holds back the update of an
  /// unknown task until the next listing has ended.
  bool take_event(const v1::scheduler::Event& event);

  /// The orphans of a job that the backup lacked can be adopted now.
  void jobs_added();

  void ask_if_due();

  std::optional<timestamp> next_deadline() const {
    return listed_up_to_ ? std::nullopt : ask_at_;
  }

private:
  void write_off_all();
  void ask(const std::string& after);
  void take_page(const v1::scheduler::Event::Orphans& page);
  void take_orphan(const v1::scheduler::Event::Orphans::Orphan& orphan);
  void save();

  job_context& context_;
  attempt_tracker& attempts_;
  SchedulerRecord record_;
  std::optional<timestamp> ask_at_;
  /// Set while a page is awaited.
  std::optional<std::string> listed_up_to_;
  std::vector<v1::TaskStatus> deferred_;
};

} // namespace agora::jobs
