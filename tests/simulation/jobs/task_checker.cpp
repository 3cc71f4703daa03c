// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/jobs/task_checker.hpp"

#include <algorithm>

namespace agora::jobs::simulated {

void task_checker::launched(const std::string& task, const Run& run,
                            uint32_t index) {
  time_.note("launches", task);
  const process made{{run.job(), run.workflow()}, index, run.retried_at()};
  time_.require(processes_.emplace(task, made).second, task,
                "is launched twice");
}

void task_checker::started(const std::string& task) {
  time_.note("processes", task);
  auto& next = processes_.at(task);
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
  time_.require(siblings < std::max(job.array().parallelism(), 1U), task,
                "exceeds the parallelism");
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

bool task_checker::has_succeeded(const step& which) {
  std::set<uint32_t> indexes;
  for (const auto* one : started_[which])
    if (one->state == process_state::succeeded)
      indexes.insert(one->index);
  return indexes.size()
         == std::max(catalog_.at(which.first).definition.array().count(), 1U);
}

void task_checker::check_result(const Run& run) {
  const step which{run.job(), run.workflow()};
  const auto& job = catalog_.at(run.job()).definition;
  const auto& own = started_[which];
  std::map<uint32_t, uint32_t> failures;
  auto is_exhausted = false;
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
    time_.require(job.overlap() == Job::REPLACE
                    && run.succeeded() < run.count(),
                  run.id(), "is called killed without a cause");
  if (run.state() == Run::FAILED)
    time_.require(is_exhausted
                    || (job.at_most_once() && run.cause() == Run::LOST),
                  run.id(), "has failed with retries left");
  if (run.state() == Run::SUCCEEDED && !own.empty() && run.has_start_by()
      && own[0]->started_at > run.start_by() + 1
      && time_.clock_wrong_until < run.planned_at())
    time_.require(run.started_late(), run.id(), "hides that it began late");
}

} // namespace agora::jobs::simulated
