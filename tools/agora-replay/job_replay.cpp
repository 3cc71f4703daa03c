// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-replay/job_replay.hpp"

#include "actors/allocator/allocation_planner.hpp"

#include <deque>
#include <list>

namespace agora::load {

namespace {

/// Plays the master, and one framework that launches at once.
class job_player {
public:
  job_player(const job_trace& trace, uint32_t preemptible_up_to)
    : trace_(trace), preemptible_up_to_(preemptible_up_to) {
    schedule_.starts.resize(jobs_.size(), never_started);
    tell(framework_active{framework_, {"*"}, {"*"}});
    for (uint32_t i = 0; i < trace.processors; ++i)
      tell(agent_offerable{agent_id{std::to_string(i)}, "", processor_, {}});
    for (size_t i = 0; i < trace.agents.size(); ++i)
      tell(
        agent_offerable{agent_id{std::to_string(i)}, "", trace.agents[i], {}});
  }

  result<job_schedule> run() {
    size_t next = 0;
    auto arrival = [&] {
      return next < jobs_.size()
               ? time_point{trace_.tick * jobs_[next].submitted}
               : time_point::max();
    };
    time_point last_event;
    for (auto left = jobs_.size(); left > 0;) {
      auto event
        = std::min(arrival(), ends_.next().value_or(time_point::max()));
      now_ = std::min(event, planner_.next_deadline().value_or(event));
      // Services never end, and what has not started by then never fits.
      if (event != time_point::max())
        last_event = event;
      else if (!lines_.empty() && now_ > last_event + std::chrono::hours{1})
        break;
      if (now_ > time_point{std::chrono::years{200}})
        return fail(errc::limit_reached, "the jobs do not end in 200 years");
      for (auto job : ends_.take_due(now_)) {
        stop(job);
        --left;
      }
      while (arrival() <= now_)
        arrive(next++);
      while (plan()) {
      }
    }
    return std::move(schedule_);
  }

private:
  using time_point = allocation_planner::time_point;

  void tell(const allocation_change& change) {
    planner_.apply(change, now_);
  }

  bool is_preemptible(size_t job) const {
    return jobs_[job].processors <= preemptible_up_to_;
  }

  const resources& amount_of(size_t job) const {
    return lines_.empty() ? processor_ : trace_.shapes[jobs_[job].shape].amount;
  }

  void arrive(size_t job) {
    if (lines_.empty())
      return submit(job);
    auto& line = lines_[jobs_[job].shape];
    line.push_back(job);
    if (line.size() == 1)
      submit(job);
  }

  void submit(size_t job) {
    auto is_service
      = !lines_.empty() && trace_.shapes[jobs_[job].shape].is_service;
    tell(to_allocation_change(demand_set{framework_,
                                         {.name = std::to_string(job),
                                          .role = "*",
                                          .shape = amount_of(job),
                                          .count = jobs_[job].processors,
                                          .priority = is_service ? 1 : 0,
                                          .preemptible = is_preemptible(job),
                                          .all_or_none = lines_.empty(),
                                          .packed = !is_service}}));
  }

  void launch(const planned_offer& offer) {
    auto job = std::stoul(offer.demand);
    tell(offered_used{framework_, "*", offer.agent, amount_of(job)});
    if (is_preemptible(job))
      tell(to_allocation_change(preemptible_set{framework_,
                                                "*",
                                                offer.agent,
                                                task_id{offer.demand},
                                                processor_,
                                                0,
                                                now_.time_since_epoch().count(),
                                                {},
                                                offer.demand}));
    auto& agents = running_[job];
    agents.push_back(offer.agent);
    if (agents.size() < jobs_[job].processors)
      return;
    tell(to_allocation_change(demand_withdrawn{{framework_, offer.demand}}));
    if (!lines_.empty()) {
      auto& line = lines_[jobs_[job].shape];
      line.pop_front();
      if (!line.empty())
        submit(line.front());
    }
    if (jobs_[job].run_time >= 0)
      ends_.set(job, now_ + trace_.tick * jobs_[job].run_time);
    schedule_.starts[job]
      = std::chrono::duration<double>{now_.time_since_epoch()}.count();
  }

  void stop(size_t job) {
    for (const auto& agent : running_.at(job)) {
      tell(used_released{framework_, "*", agent, amount_of(job)});
      if (is_preemptible(job))
        tell(to_allocation_change(preemptible_removed{
          framework_, agent, task_id{std::to_string(job)}}));
    }
    running_.erase(job);
    ends_.erase(job);
  }

  /// Returns whether anything was launched or preempted.
  bool plan() {
    auto offers = planner_.plan(now_);
    for (const auto& offer : offers)
      launch(offer);
    auto decisions = planner_.take_decisions();
    if (!decisions || decisions->preemptions.empty())
      return !offers.empty();
    for (const auto& victim : decisions->preemptions) {
      if (auto job = std::stoul(victim.task.text()); running_.contains(job)) {
        stop(job);
        submit(job);
        ++schedule_.preemptions;
      }
    }
    return true;
  }

  const job_trace& trace_;
  const std::vector<trace_job>& jobs_ = trace_.jobs;
  /// The waiting jobs of each shape. Only the first states a demand, or each
  /// plan would walk the whole backlog.
  std::vector<std::deque<size_t>> lines_{trace_.shapes.size()};
  uint32_t preemptible_up_to_;
  framework_id framework_{"replay"};
  resources processor_ = resources::of_milli(1000);
  allocation_planner planner_;
  time_point now_;
  std::map<size_t, std::vector<agent_id>> running_;
  deadline_queue<size_t> ends_;
  job_schedule schedule_;
};

/// The queue of a classic batch system.
class ordered_queue {
public:
  explicit ordered_queue(const job_trace& trace)
    : jobs_(trace.jobs), free_(trace.processors) {
    schedule_.starts.resize(jobs_.size());
  }

  job_schedule run(bool backfill) {
    for (size_t next = 0; next < jobs_.size() || !queue_.empty();) {
      now_ = std::min(next < jobs_.size() ? jobs_[next].submitted : INT64_MAX,
                      ends_.empty() ? INT64_MAX : ends_.begin()->first);
      for (; ends_.contains(now_); ends_.erase(ends_.begin()))
        free_ += jobs_[ends_.begin()->second].processors;
      while (next < jobs_.size() && jobs_[next].submitted == now_)
        queue_.push_back(next++);
      for (; !queue_.empty() && jobs_[queue_.front()].processors <= free_;
           queue_.pop_front())
        start(queue_.front());
      if (backfill && !queue_.empty())
        fill_back();
    }
    return std::move(schedule_);
  }

private:
  void start(size_t job) {
    free_ -= jobs_[job].processors;
    ends_.emplace(now_ + jobs_[job].run_time, job);
    schedule_.starts[job] = static_cast<double>(now_);
  }

  void fill_back() {
    std::map<int64_t, int64_t> expected;
    for (auto [end, job] : ends_)
      expected[end - jobs_[job].run_time + jobs_[job].estimate]
        += jobs_[job].processors;
    // When the first job can start, and what it leaves free then.
    auto reserved_at = now_;
    auto spare = free_ - jobs_[queue_.front()].processors;
    for (auto one = expected.begin(); spare < 0; ++one) {
      reserved_at = one->first;
      spare += one->second;
    }
    queue_.remove_if([&](size_t job) {
      auto size = jobs_[job].processors;
      auto overlap = now_ + jobs_[job].estimate > reserved_at ? size : 0;
      if (size > free_ || overlap > spare)
        return false;
      spare -= overlap;
      start(job);
      return true;
    });
  }

  const std::vector<trace_job>& jobs_;
  int64_t free_;
  int64_t now_ = 0;
  std::list<size_t> queue_;
  std::multimap<int64_t, size_t> ends_;
  job_schedule schedule_;
};

} // namespace

result<job_schedule> replay_jobs(const job_trace& trace,
                                 uint32_t preemptible_up_to) {
  return job_player{trace, preemptible_up_to}.run();
}

job_schedule schedule_in_order(const job_trace& trace, bool backfill) {
  return ordered_queue{trace}.run(backfill);
}

job_figures figures_of(const job_trace& trace, const job_schedule& schedule) {
  job_figures figures;
  double work = 0;
  double last_end = 0;
  double large = 0;
  for (size_t i = 0; i < trace.jobs.size(); ++i) {
    const auto& job = trace.jobs[i];
    auto run_time = static_cast<double>(job.run_time);
    auto wait = schedule.starts[i] - static_cast<double>(job.submitted);
    work += run_time * job.processors;
    last_end = std::max(last_end, schedule.starts[i] + run_time);
    figures.mean_wait += wait / static_cast<double>(trace.jobs.size());
    figures.longest_wait = std::max(figures.longest_wait, wait);
    if (2 * job.processors > trace.processors) {
      figures.mean_wait_of_large += wait;
      ++large;
    }
  }
  figures.mean_wait_of_large /= std::max(large, 1.0);
  auto span = last_end - static_cast<double>(trace.jobs.front().submitted);
  figures.utilization_percent = 100 * work / span / trace.processors;
  return figures;
}

} // namespace agora::load
