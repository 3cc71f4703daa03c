// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/jobs/task_checker.hpp"

#include <algorithm>
#include <utility>

namespace agora::jobs::simulated {

void task_checker::launched(const std::string& task, const Run& run,
                            uint32_t index) {
  time_.note("launches", task);
  const process made{{run.job(), run.workflow()}, index, run.retried_at()};
  time_.require(processes_.emplace(task, made).second, task,
                "is launched twice");
}

void task_checker::launched_gang(const v1::Offer::Operation::Launch& launch) {
  time_.note("gangs");
  ++gangs_;
  for (uint32_t rank = 0; const auto& task : launch.task_infos()) {
    auto& one = processes_.at(task.task_id().value());
    one.gang = gangs_;
    time_.require(
      one.index == rank++
        && std::cmp_equal(launch.task_infos_size(),
                          catalog_.at(one.of.first).definition.gang()),
      task.task_id().value(), "is in a partial gang");
  }
}

std::set<uint32_t> task_checker::failed_gangs(const step& which,
                                              int64_t retried_at) {
  std::set<uint32_t> found;
  for (const auto* one : started_[which])
    if (one->gang > 0 && one->state == process_state::failed
        && one->retried_at == retried_at)
      found.insert(one->gang);
  return found;
}

void task_checker::check_gang(const std::string& task, const process& next) {
  time_.require(next.gang > 0, task, "is launched without its gang");
  auto failed = failed_gangs(next.of, next.retried_at);
  for (const auto* other : started_[next.of]) {
    if (other->gang == next.gang)
      continue;
    time_.require(other->is_lost || next.is_lost
                    || other->state != process_state::running,
                  task, "runs beside another attempt of its gang");
    if (catalog_.at(next.of.first).definition.at_most_once()
        && other->retried_at == next.retried_at)
      time_.require(failed.contains(other->gang), task,
                    "repeats a gang that is at most once");
  }
}

void task_checker::started(const std::string& task) {
  time_.note("processes", task);
  auto& next = processes_.at(task);
  if (catalog_.at(next.of.first).definition.has_gang())
    check_gang(task, next);
  else
    check_repetition(task, next);
  if (!next.is_lost)
    check_concurrency(task, next);
  next.state = process_state::running;
  next.started_at = time_.now();
  started_[next.of].push_back(&next);
  running_.push_back(&next);
}

void task_checker::check_repetition(const std::string& task,
                                    const process& next) {
  const auto& job = catalog_.at(next.of.first).definition;
  uint32_t failures = 0;
  for (const auto* earlier : started_[next.of]) {
    if (earlier->index != next.index)
      continue;
    auto is_same_round = earlier->retried_at == next.retried_at;
    auto has_failed = earlier->state == process_state::failed;
    if (job.at_most_once() && is_same_round)
      time_.require(has_failed, task, "repeats a run that is at most once");
    if (earlier->is_lost || next.is_lost)
      continue;
    time_.require(has_failed || earlier->state == process_state::interrupted,
                  task, "doubles a task that runs or has succeeded");
    failures += has_failed && is_same_round ? 1 : 0;
  }
  time_.require(failures <= job.retries(), task, "is one retry too many");
}

void task_checker::check_concurrency(const std::string& task,
                                     const process& next) {
  const auto& job = catalog_.at(next.of.first).definition;
  uint32_t siblings = 0;
  for (const auto* other : running_) {
    if (other->is_lost || other->of.first != job.id())
      continue;
    if (other->of == next.of)
      ++siblings;
    else
      time_.require(job.overlap() == Job::ALLOW, task, "overlaps another run");
  }
  time_.require(siblings
                  < std::max({job.array().parallelism(), job.gang(), 1U}),
                task, "exceeds the parallelism");
}

void task_checker::ended(const std::string& task, process_state how) {
  auto& done = processes_.at(task);
  done.state = how;
  std::erase(running_, &done);
  last_end_ = time_.now();
}

void task_checker::lost(const std::string& task) {
  if (!std::exchange(processes_.at(task).is_lost, true))
    time_.note("lost-tasks", task);
}

void task_checker::reported(const std::string& task) {
  reported_.insert(task);
}

void task_checker::check_attempt(const Attempt& attempt) {
  const auto& task = attempt.task_id();
  auto counts = attempt.failures() + attempt.losses();
  auto first = first_counts_.try_emplace(task, counts).first->second;
  // Only a gang's tasks have an outcome. They share the counts of their peers.
  if (reported_.contains(task) || attempt.has_outcome())
    return;
  if (attempt.has_ended_at())
    time_.note("unlogged-launches", task);
  time_.require(counts == first, task, "counts, and never reached the master");
}

void task_checker::removed(const std::string& job) {
  for (auto& [task, one] : processes_)
    one.is_lost |= one.of.first == job;
}

void task_checker::forget(const step& which) {
  started_.erase(which);
  for (auto& [task, one] : processes_)
    if (one.of == which)
      one.of.second = task;
}

bool task_checker::has_succeeded(const step& which) {
  const auto& job = catalog_.at(which.first).definition;
  std::map<uint32_t, std::set<uint32_t>> by_gang;
  for (const auto* one : started_[which])
    if (one->state == process_state::succeeded)
      by_gang[one->gang].insert(one->index);
  return std::ranges::any_of(by_gang, [&](const auto& indexes) {
    return indexes.second.size()
           == std::max({job.array().count(), job.gang(), 1U});
  });
}

void task_checker::check_result(const Run& run) {
  const step which{run.job(), run.workflow()};
  const auto& job = catalog_.at(run.job()).definition;
  const auto& own = started_[which];
  std::map<uint32_t, uint32_t> failures;
  auto is_exhausted
    = failed_gangs(which, run.retried_at()).size() > job.retries();
  for (const auto* one : own) {
    time_.require(one->is_lost || one->state != process_state::running,
                  run.id(), "has ended before its task");
    if (one->state == process_state::failed
        && one->retried_at == run.retried_at())
      is_exhausted |= ++failures[one->index] > job.retries();
  }
  if (run.state() == Run::SUCCEEDED)
    time_.require(has_succeeded(which), run.id(), "has succeeded unfinished");
  if (run.state() == Run::SKIPPED)
    time_.require(own.empty(), run.id(), "has run, and is called skipped");
  if (run.state() == Run::KILLED && run.cause() != Run::REQUESTED)
    time_.require(job.overlap() == Job::REPLACE && !run.has_backfill()
                    && run.succeeded() < run.count(),
                  run.id(), "is called killed without a cause");
  auto is_given_up
    = run.cause() == Run::LOST
      || (run.cause() == Run::TIMEOUT
          && std::ranges::count(run.attempts(), v1::TASK_UNREACHABLE,
                                &Attempt::state)
               > 0);
  if (run.state() == Run::FAILED)
    time_.require(is_exhausted || (job.at_most_once() && is_given_up), run.id(),
                  "has failed with retries left");
  if (run.state() == Run::FAILED && run.cause() == Run::LOST)
    time_.require(std::ranges::any_of(run.attempts(),
                                      [this](const Attempt& attempt) {
                                        return reported_.contains(
                                          attempt.task_id());
                                      }),
                  run.id(), "is called lost, and never reached the master");
  if (run.state() == Run::SUCCEEDED && !own.empty() && run.has_start_by()
      && own[0]->started_at > run.start_by() + 1
      && time_.clock_wrong_until < run.planned_at())
    time_.require(run.started_late(), run.id(), "hides that it began late");
}

} // namespace agora::jobs::simulated
