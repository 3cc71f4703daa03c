// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/scheduler.hpp"
#include "actors/frameworks/durable/state_writer.hpp"
#include "actors/frameworks/durable/task_queue.hpp"
#include "actors/frameworks/kit/scheduler_machine.hpp"

namespace agora::durable {

struct task_counts {
  size_t waiting = 0;
  size_t placed = 0;
  size_t unreachable = 0;
  /// Since this scheduler became active, by task_outcome.
  std::array<uint64_t, 4> ended{};
};

/// Owns the tasks that have not ended. A record is erased in the transaction
/// of its task_ended(), so each end takes effect once.
///
///     waiting --offer--> placed --RUNNING--> started
///     placed --proof that it never ran--> waiting
///     any --end, kill, or unreachable for too long--> reported and erased
class task_tracker {
public:
  task_tracker(const std::string& role, uint64_t seed, state_writer& state,
               const kit::timestamp& now);
  task_tracker(const task_tracker&) = delete;
  task_tracker& operator=(const task_tracker&) = delete;

  /// @returns whether it is a task that this release can read.
  bool load(const std::string& key, const std::string& value);

  /// After each subscription, once the state is loaded.
  void resume(const v1::scheduler::Event::Subscribed& what);

  status add(const task& what);
  status kill(const std::string& name);
  std::optional<task_report> find(const std::string& name) const;

  void take_update(const v1::TaskStatus& update, scheduler& user);

  /// Reviews the tasks that are due: it asks the master about a placed one,
  /// and queues or ends any other.
  void review(scheduler& user);

  std::optional<kit::timestamp> next_review() const;
  task_counts counts() const;
  std::vector<std::string> explain() const;

  task_queue& queue() {
    return queue_;
  }

private:
  struct entry {
    TaskRecord record;
    std::optional<kit::timestamp> review_at = {};
    /// When reconciliation first said that it has failed.
    std::optional<kit::timestamp> failed_since = {};
    /// Launches that never ran.
    int drops = 0;
  };

  void save(const TaskRecord& record);
  void set_review(entry& one, std::optional<kit::timestamp> at);
  void send_kill(const std::string& id);
  void take_live(entry& one, const v1::TaskStatus& update, scheduler& user);
  void take_unreachable(entry& one, const v1::TaskStatus& update,
                        scheduler& user);
  void take_end(entry& one, const v1::TaskStatus& update, scheduler& user);
  void end(entry& one, const v1::TaskStatus& update, scheduler& user);

  state_writer& state_;
  const kit::timestamp& now_;
  std::map<std::string, entry> tasks_;
  std::set<std::pair<kit::timestamp, std::string>> reviews_;
  task_queue queue_;
  uint64_t last_number_ = 0;
  uint64_t generation_ = 1;
  task_counts totals_;
  std::string last_failure_;
};

} // namespace agora::durable
