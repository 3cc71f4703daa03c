// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/task_tracker.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// Follows instances through their tasks' status updates: health, readiness,
/// failures with their backoff, kills and unreachable agents.
class instance_tracker : public kit::task_tracker {
public:
  explicit instance_tracker(service_context& context)
    : task_tracker(context.commits, context.now), context_(context) {
    // nop
  }

  /// @returns the service whose instance it was; null for none.
  service_entry* take_update(const v1::TaskStatus& update);

  /// Kills an instance, once balancers and the cluster network have drained it.
  void stop(service_entry& service, const std::string& id);

  /// Like stop(), but does not wait for the end of an unreachable instance,
  /// even if its definition asks for that.
  void abandon(service_entry& service, const std::string& id);

  /// Kills an instance that counts as failed although it runs.
  void give_up(service_entry& service, const std::string& id,
               const std::string& why);

  /// Counts a failure of the target, whose image `old`'s agent cannot pull.
  void note_failed_pull(service_entry& service, const instance& old,
                        const v1::ImagePull& result);

  /// Kills the instances that are drained, or whose time to drain is over.
  /// @returns the earliest deadline of those that still wait.
  std::optional<timestamp> finish_drains(service_entry& service);

  /// Repeats the status events of the target's instances, for clients that read
  /// their list only after such an event.
  void announce(const service_entry& service);

  /// Forgets an unreachable instance. If it returns, it is killed.
  void expunge(service_entry& service, const std::string& id);

  /// The number of failed tasks since this scheduler became active.
  uint64_t failures() const {
    return failures_;
  }

  uint64_t preemptions() const {
    return preemptions_;
  }

  /// The number of drains that ended by their deadline.
  uint64_t drain_timeouts() const {
    return drain_timeouts_;
  }

private:
  std::optional<stored_task> find_task(const std::string& task) const override;
  void doubt_stored_tasks() override;
  bool apply(const v1::TaskStatus& update) override;
  void apply(service_entry& service, const task_name& name, instance& which,
             InstanceRecord::Task& task, const v1::TaskStatus& update);
  void publish_health(const service_entry& service, const task_name& name,
                      const instance& which, const InstanceRecord::Task& task);
  void note_failure(service_entry& service, const task_name& name,
                    const InstanceRecord& record,
                    const InstanceRecord::Task& task,
                    const v1::TaskStatus& update);
  void note_preemption(service_entry& service, const v1::TaskStatus& update);
  void record_failure(service_entry& service, const InstanceRecord& record,
                      const std::string& task_id, v1::TaskState state,
                      const std::string& message, const v1::TaskCause& cause);
  void kill_tasks(const std::string& id, const InstanceRecord& record);

  service_context& context_;
  /// What take_update() returns.
  service_entry* updated_ = nullptr;
  uint64_t failures_ = 0;
  uint64_t preemptions_ = 0;
  uint64_t drain_timeouts_ = 0;
};

} // namespace agora::service
