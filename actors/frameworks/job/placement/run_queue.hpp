// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/runs/attempt_tracker.hpp"
#include "actors/frameworks/kit/placement/launch_queue.hpp"

#include <list>

namespace agora::jobs {

/// The runs that wait for the same kind of offer.
struct run_demand {
  std::string role;
  kit::scalar_amounts needed{};
  bool is_urgent = false;
  /// When it was last served, as a count of launches.
  uint64_t turn = 0;
  kit::task_class kind = {};
  /// The job whose other tasks its constraints count; empty if they count none.
  std::string peers = {};
  /// Their ids, in the order of their turns.
  std::list<std::string> runs = {};
  std::deque<kit::unused_offer> last_unused = {};
};

/// The runs that could launch an attempt now. Demands take turns, and so do the
/// runs of each, one attempt at a time: a large array holds up no job that
/// fits where one of its tasks has ended. For a larger one, the master collects
/// room. Each gang is a demand of its own.
class run_queue : public kit::launch_queue {
public:
  run_queue(job_context& context, attempt_tracker& attempts)
    : launch_queue(context.scope.role, context.commits, context.now),
      context_(context),
      attempts_(attempts) {
    // nop
  }

  /// A run keeps its place while its demand stays the same.
  void enqueue(const active_run& run);
  void dequeue(const std::string& run);

  /// Its place may become free for a waiting run of the same job.
  void task_changed(const std::string& task);

  /// Null unless the run waits for an offer.
  const run_demand* demand_of(const std::string& run) const;

  /// Whether the scheduler has as many tasks as its limit or its state allows.
  bool is_at_limit() const {
    auto count = context_.runs.attempt_count();
    return count >= context_.limits.attempts
           || (count > 0 && context_.commits.budget().check_reserve());
  }

  /// @param may_launch Only if the changed runs have been settled.
  void take_offers(const v1::scheduler::Event::Offers& batch, bool may_launch);

  /// What the master does for a run; empty if nothing is known.
  std::string explain(const std::string& run) const;

  /// Whether the master has found that no agent could hold the run's task.
  bool never_fits(const std::string& run) const;

private:
  using demand_map = std::map<std::string, run_demand>;

  struct place {
    demand_map::iterator demand;
    std::list<std::string>::iterator position;
  };

  struct round;
  struct contender;

  v1::Demand describe(const std::string& key) override;
  void choose_roles(role_set& used, role_set& wanted) override;
  void serve(round& current, bool urgent);
  /// @returns whether the demand wants another turn.
  bool take_turn(round& current, contender& who);
  bool place_attempt(round& current, contender& who, const Job& job,
                     active_run& run, uint32_t index);

  job_context& context_;
  attempt_tracker& attempts_;
  demand_map demands_;
  std::unordered_map<std::string, place> places_;
  /// By `peers`, the keys of the demands that have any.
  std::set<std::pair<std::string, std::string>> by_peers_;
  size_t urgent_demands_ = 0;
  bool was_at_limit_ = false;
};

} // namespace agora::jobs
