// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/job_machine.hpp"
#include "actors/scheduler/driver_machine.hpp"
#include "tests/simulation/jobs/model_cluster.hpp"

namespace agora::jobs::simulated {

/// Hosts the real job machine and the real driver's machine as the kit's
/// host_actor does, over a stored state that outlives them.
class model_host {
public:
  model_host(timeline& time, model_cluster& cluster)
    : time_(time), cluster_(cluster) {
    connect();
  }

  /// Ends the scheduler; a new one takes over after `downtime`.
  void crash(int64_t downtime);

  /// Cuts it off from the masters. Messages in flight are lost, and the commit
  /// in flight may be durable or not.
  void partition(int64_t duration);

  /// Gives an input to the active scheduler, if there is one.
  void with_machine(const std::function<void(job_machine&)>& input);

  bool is_up() const {
    return is_active_ && driver_->subscribed();
  }

  /// A commit is sent to the log; it is durable; a call leaves the scheduler.
  std::function<void()> on_proposed;
  std::function<void(const kit::commit&)> on_durable;
  std::function<void(const v1::scheduler::Call&)> on_call;

private:
  driver_machine::time_point steady_now() const;
  /// The action is dropped if the session ends first.
  void in_session(int64_t delay, std::function<void()> action);
  void connect();
  void handle(const v1::scheduler::Event& event);
  void activate();
  void wake_after(int64_t delay);
  void flush();
  void send(v1::scheduler::Call call);
  void pump_driver();
  void write_commits();
  void propose();
  void release(kit::commit done);

  timeline& time_;
  model_cluster& cluster_;
  std::map<std::string, std::string> stored_;
  std::optional<job_machine> machine_;
  std::optional<driver_machine> driver_;
  bool is_active_ = false;
  uint64_t session_ = 0;
  /// Of each message in this session, so that they keep their order.
  int64_t latency_ = 1;
  std::optional<kit::commit> in_flight_;
  bool is_durable_ = false;
  std::set<int64_t> wakeups_;
};

} // namespace agora::jobs::simulated
