// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/attempt_tracker.hpp"

#include "actors/frameworks/batch/exit_code.hpp"
#include "actors/frameworks/job/model/step_values.hpp"
#include "actors/frameworks/job/planning/gang_planner.hpp"
#include "actors/frameworks/job/runs/attempt_results.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"
#include "actors/frameworks/job/state/run_id.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/stored_wording.hpp"
#include "runtime/validation/agent_needs.hpp"
#include "runtime/validation/container_options.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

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
  if (outcome == attempt_outcome::never_started
      || outcome == attempt_outcome::unlogged)
    attempt.set_state(v1::TASK_DROPPED);
  else if (update.state() == v1::TASK_DROPPED)
    attempt.set_state(v1::TASK_GONE);
  if (is_image_digest(update.image_digest()))
    attempt.set_image_digest(update.image_digest());
  attempt.clear_retry_at();
  attempt.clear_message();
  if (outcome == attempt_outcome::timed_out)
    attempt.set_message("it exceeded its timeout");
  else if (update.reason() != v1::TaskStatus::REASON_RECONCILIATION
           && outcome != attempt_outcome::succeeded
           && !update.message().empty())
    attempt.set_message(valid_utf8(update.message().substr(0, message_bytes)));
  attempt.clear_cause();
  if (outcome != attempt_outcome::alive
      && outcome != attempt_outcome::unreachable) {
    attempt.set_ended_at(now);
    attempt.set_exit_code(exit_code_of(update));
    if (auto kind = stored_wording::cause_of(update).kind();
        kind != v1::TaskCause::OTHER)
      attempt.set_cause(kind);
  }
}

/// Whether the agent sends the output file with this state.
bool brings_outputs(v1::TaskState state) {
  return state == v1::TASK_FINISHED || state == v1::TASK_FAILED
         || state == v1::TASK_KILLED;
}

/// Keeps the outputs of an ended task in its run, which the caller saves.
/// Reconciliation strips them, so the agent's own update is awaited. If that
/// agent has died meanwhile, a finished task counts as lost.
/// @returns the update to apply; nothing to ask again.
std::optional<v1::TaskStatus> take_outputs(const Job& job, active_run& run,
                                           v1::TaskStatus update) {
  constexpr uint32_t reports_limit = 24;
  auto is_finished = update.state() == v1::TASK_FINISHED;
  if (!is_finished && !update.has_data()
      && update.reason() != v1::TaskStatus::REASON_RECONCILIATION)
    return update;
  auto is_stripped = !update.has_data() && update.uuid().empty();
  if (is_stripped && ++run.reports_without_outputs < reports_limit)
    return std::nullopt;
  run.reports_without_outputs = 0;
  // A cleanup step needs what a failed attempt has written.
  if (auto written = salvage_outputs(job, update.data()); !written.empty())
    *run.record.mutable_outputs() = std::move(written);
  if (!is_finished)
    return update;
  auto outputs = parse_outputs(job, update.data());
  if (outputs) {
    *run.record.mutable_outputs() = std::move(*outputs);
    return update;
  }
  update.set_state(is_stripped ? v1::TASK_GONE : v1::TASK_FAILED);
  update.clear_reason();
  update.set_message(is_stripped ? "it finished, but its outputs were lost"
                     : update.has_data()
                       ? text_of(outputs.error())
                       : "it finished, but its executor reported no outputs");
  return update;
}

void apply_update(job_context& context, const Job& job, active_run& run,
                  Attempt attempt, const v1::TaskStatus& update) {
  constexpr size_t architectures_limit = 16;
  auto& record = run.record;
  auto outcome = outcome_of(attempt, update,
                            parse_task_id(attempt.task_id()).generation
                              < context.generation);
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
  run.is_gang_unlogged = outcome == attempt_outcome::unlogged;
  attempt.set_outcome(static_cast<uint32_t>(member_outcome(outcome, update)));
  // An unreachable task that returns does not revive its gang.
  if (const auto& before = run.attempts.at(attempt.index());
      before.has_retry_at())
    attempt.set_retry_at(before.retry_at());
  context.runs.put_attempt(run, std::move(attempt));
}

/// A task from before a restore may be doing work that the backup lacks, so it
/// runs on unless it was replaced.
bool is_spared(const job_context& context, const std::string& task) {
  auto name = parse_task_id(task);
  if (context.generation <= 1 || name.generation >= context.generation)
    return false;
  const auto* entry = context.runs.find(name.run);
  auto run = entry != nullptr ? entry->record() : Run{};
  return std::ranges::none_of(run.attempts(), [&](const Attempt& replaced) {
    return replaced.task_id() == task && !replaced.has_ended_at();
  });
}

} // namespace

bool attempt_tracker::knows(const std::string& task) const {
  return find_attempt(context_.runs, task) != nullptr;
}

std::optional<attempt_tracker::stored_task>
attempt_tracker::find_task(const std::string& task) const {
  const auto* attempt = find_attempt(context_.runs, task);
  if (attempt == nullptr || attempt->has_ended_at())
    return std::nullopt;
  return stored_task{attempt->agent_id(), attempt->has_started_at()};
}

bool attempt_tracker::apply(const v1::TaskStatus& update) {
  const auto& task = update.task_id().value();
  const auto* attempt = find_attempt(context_.runs, task);
  if (attempt == nullptr || attempt->has_ended_at())
    return is_spared(context_, task);
  auto& run = *context_.runs.find_active(parse_task_id(task).run);
  if (!is_news(*attempt, update))
    return true;
  auto job = context_.definition_of(run.record);
  context_.commits.atomically([&] {
    if (!brings_outputs(update.state()) || job.outputs().empty())
      return apply_update(context_, job, run, *attempt, update);
    auto judged = take_outputs(job, run, update);
    if (!judged)
      return doubt(task);
    context_.runs.save(run);
    apply_update(context_, job, run, *attempt, *judged);
  });
  return true;
}

void attempt_tracker::doubt_stored_tasks() {
  for (auto number : context_.runs.active()) {
    const auto& run = context_.runs.active_at(number);
    for (const auto& [index, attempt] : run.attempts) {
      if (!attempt.has_ended_at())
        doubt(attempt.task_id());
      if (run.record.stopping())
        kill_attempt(context_, attempt);
    }
  }
}

} // namespace agora::jobs
