// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/attempt_tracker.hpp"

#include "actors/frameworks/batch/exit_code.hpp"
#include "actors/frameworks/job/planning/gang_planner.hpp"
#include "actors/frameworks/job/runs/attempt_results.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"
#include "actors/frameworks/job/state/run_id.hpp"
#include "actors/frameworks/kit/reconcile_batch.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/validation/agent_needs.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

constexpr timestamp first_reconcile_pause = 1'000;
constexpr timestamp longest_reconcile_pause = 15'000;

const Attempt* find_attempt(const run_table& runs, const std::string& task) {
  auto name = parse_task_id(task);
  const auto* run = runs.find_active(name.run);
  if (run == nullptr)
    return nullptr;
  auto found = run->attempts.find(name.index);
  return found != run->attempts.end() && found->second.task_id() == task
           ? &found->second
           : nullptr;
}

/// Updates are repeated, and reconciliation may answer with an older state.
bool is_news(const Attempt& attempt, const v1::TaskStatus& update) {
  if (attempt.has_ended_at())
    return false;
  if (attempt.state() == v1::TASK_UNREACHABLE)
    return update.state() != v1::TASK_UNREACHABLE;
  if (update.state() == v1::TASK_STARTING)
    return !attempt.has_started_at();
  return update.state() != attempt.state()
         && update.state() != v1::TASK_STAGING;
}

/// Uses the agent's time, since the update may have waited for a failover.
void note_start(job_context& context, active_run& run, Attempt& attempt,
                const v1::TaskStatus& update) {
  auto reported = update.timestamp() * 1000;
  auto is_plausible = reported >= static_cast<double>(attempt.launched_at())
                      && reported <= static_cast<double>(context.now);
  attempt.set_started_at(is_plausible ? static_cast<timestamp>(reported)
                                      : context.now);
  auto& record = run.record;
  if (record.has_started_at())
    return;
  record.set_started_at(attempt.started_at());
  if (record.has_start_by() && record.started_at() > record.start_by())
    record.set_started_late(true);
  context.runs.save(run);
}

void note_status(Attempt& attempt, const v1::TaskStatus& update,
                 attempt_outcome outcome, timestamp now) {
  constexpr size_t message_bytes = 512;
  attempt.set_state(update.state());
  // In a record, DROPPED means that the command has not run.
  if (outcome == attempt_outcome::never_started)
    attempt.set_state(v1::TASK_DROPPED);
  else if (update.state() == v1::TASK_DROPPED)
    attempt.set_state(v1::TASK_GONE);
  attempt.clear_retry_at();
  attempt.clear_message();
  if (outcome == attempt_outcome::timed_out)
    attempt.set_message("it exceeded its timeout");
  else if (update.reason() != v1::TaskStatus::REASON_RECONCILIATION
           && outcome != attempt_outcome::succeeded
           && !update.message().empty())
    attempt.set_message(valid_utf8(update.message().substr(0, message_bytes)));
  if (outcome != attempt_outcome::alive
      && outcome != attempt_outcome::unreachable) {
    attempt.set_ended_at(now);
    attempt.set_exit_code(exit_code_of(update));
  }
}

void apply_update(job_context& context, active_run& run, Attempt attempt,
                  const v1::TaskStatus& update) {
  constexpr size_t architectures_limit = 16;
  auto& record = run.record;
  auto outcome = outcome_of(attempt, update,
                            parse_task_id(attempt.task_id()).generation
                              < context.generation);
  auto job = context.definition_of(record);
  if (!attempt.has_started_at()
      && (update.state() == v1::TASK_RUNNING
          || update.state() == v1::TASK_FINISHED))
    note_start(context, run, attempt, update);
  note_status(attempt, update, outcome, context.now);
  if (auto wrong = wrong_architecture_of(update);
      !wrong.empty() && run.wrong_architectures.size() < architectures_limit)
    run.wrong_architectures.insert(std::move(wrong));
  context.changed_runs.insert(record.id());
  if (!job.has_gang())
    return conclude_attempt(context, job, run, std::move(attempt), outcome);
  attempt.set_outcome(static_cast<uint32_t>(member_outcome(outcome, update)));
  // An unreachable task that returns does not revive its gang.
  if (const auto& before = run.attempts.at(attempt.index());
      before.has_retry_at())
    attempt.set_retry_at(before.retry_at());
  context.runs.put_attempt(run, std::move(attempt));
}

bool is_live_state(v1::TaskState state) {
  return !is_terminal(state) && state != v1::TASK_UNKNOWN
         && state != v1::TASK_UNREACHABLE;
}

} // namespace

bool attempt_tracker::knows(const std::string& task) const {
  return find_attempt(context_.runs, task) != nullptr;
}

void attempt_tracker::take_update(const v1::TaskStatus& update) {
  const auto& task = update.task_id().value();
  const auto* attempt = find_attempt(context_.runs, task);
  if (attempt == nullptr || attempt->has_ended_at()) {
    take_stray(update);
  } else if (!awaits_original(update)) {
    auto& run = *context_.runs.find_active(parse_task_id(task).run);
    // If its launch was lost, no update says when its agent is back or gone.
    if (update.state() == v1::TASK_UNREACHABLE && !attempt->has_started_at())
      doubt(task);
    else
      doubted_.erase(task);
    if (is_news(*attempt, update))
      context_.commits.atomically([&] {
        apply_update(context_, run, *attempt, update);
      });
  }
  if (!update.uuid().empty())
    context_.commits.call(calls::acknowledge(update));
}

/// Reconciliation hides the reason and the exit status of a failure. The
/// original update has them, and is usually on its way.
bool attempt_tracker::awaits_original(const v1::TaskStatus& update) {
  if (update.reason() != v1::TaskStatus::REASON_RECONCILIATION
      || !update.uuid().empty()
      || (update.state() != v1::TASK_FAILED
          && update.state() != v1::TASK_KILLED))
    return false;
  doubt(update.task_id().value());
  auto& since = doubted_.at(update.task_id().value());
  if (since == 0)
    since = context_.now;
  return std::abs(context_.now - since) < first_reconcile_pause;
}

void attempt_tracker::take_stray(const v1::TaskStatus& update) {
  const auto& task = update.task_id().value();
  doubted_.erase(task);
  if (!is_live_state(update.state()))
    return;
  // A task from before a restore may be doing work that the backup lacks.
  if (auto name = parse_task_id(task);
      context_.generation > 1 && name.generation < context_.generation) {
    const auto* entry = context_.runs.find(name.run);
    auto run = entry != nullptr ? entry->record() : Run{};
    if (std::ranges::none_of(run.attempts(), [&](const Attempt& replaced) {
          return replaced.task_id() == task && !replaced.has_ended_at();
        }))
      return;
  }
  context_.commits.call(calls::kill(update.task_id()));
}

void attempt_tracker::doubt(const std::string& task) {
  constexpr timestamp launch_pause = 5'000;
  if (doubted_.empty()) {
    pause_ = launch_pause;
    reconcile_at_ = context_.now + pause_;
  }
  doubted_.try_emplace(task);
}

void attempt_tracker::doubt_all() {
  // Finds the tasks that were given up before their kill was sent.
  context_.commits.call(calls::reconcile());
  for (auto number : context_.runs.active()) {
    const auto& run = context_.runs.active_at(number);
    for (const auto& [index, attempt] : run.attempts) {
      if (!attempt.has_ended_at())
        doubt(attempt.task_id());
      if (run.record.stopping())
        kill_attempt(context_, attempt);
    }
  }
  pause_ = first_reconcile_pause;
  reconcile_at_ = context_.now + pause_;
}

void attempt_tracker::reconcile_if_due() {
  reconcile_at_ = std::min(reconcile_at_, context_.now + pause_);
  if (doubted_.empty() || context_.now < reconcile_at_)
    return;
  pause_ = std::min(2 * pause_, longest_reconcile_pause);
  reconcile_at_ = context_.now + pause_;
  kit::reconcile_batch batch{context_.commits};
  std::erase_if(doubted_, [&](const auto& entry) {
    const auto* attempt = find_attempt(context_.runs, entry.first);
    if (attempt != nullptr)
      batch.ask(entry.first, attempt->agent_id());
    return attempt == nullptr;
  });
  batch.flush();
}

} // namespace agora::jobs
