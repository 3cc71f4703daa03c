// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/job_machine.hpp"

#include "actors/frameworks/job/job_parts.hpp"
#include "actors/frameworks/job/runs/backup_jobs.hpp"
#include "actors/frameworks/job/runs/once_runs.hpp"
#include "actors/frameworks/job/runs/planned_times.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"
#include "actors/frameworks/job/runs/run_review.hpp"
#include "actors/frameworks/job/runs/workflow_lifecycle.hpp"
#include "actors/frameworks/job/runs/workflow_progress.hpp"
#include "actors/frameworks/job/state/record_keys.hpp"

#include <utility>

namespace agora::jobs {

namespace {

/// Repeats what the master may have forgotten since the last subscription.
void resume_parts(job_parts& parts) {
  parts.context.resumed_at = parts.context.now;
  parts.restore.resume();
  parts.attempts.resume();
}

/// After a failover or a step back, stored times may lie far ahead.
void adapt_to_clock(job_context& context) {
  context.resumed_at = std::min(context.resumed_at, context.now);
  for (const auto& entry : context.jobs.all())
    context.changed_jobs.insert(entry.first);
  for (auto number : context.runs.active())
    shorten_backoffs(context, context.runs.active_at(number));
}

/// A failover may have cut a change short, and a workflow that an earlier
/// release began has no record.
void resume_workflows(job_context& context) {
  for (const auto& [id, count] : context.runs.open_workflows()) {
    if (is_stopped(context, id))
      stop_workflow(context, id);
    if (context.workflows.find(id) == nullptr) {
      auto leading = leading_run_of(context, id);
      enter_workflow(context, leading);
    }
  }
  for (const auto& [job, at] : context.workflows.awaited())
    context.changed_jobs.insert(job);
}

void settle_run(job_parts& parts, const std::string& id) {
  auto& context = parts.context;
  run_plan plan;
  if (auto* run = context.runs.find_active(id))
    plan = review_run(context, *run);
  if (plan.what == run_plan::step::launch)
    parts.queue.enqueue(*context.runs.find_active(id));
  else
    parts.queue.dequeue(id);
  parts.run_wakeups.set(id, plan.wake_at);
  if (const auto* entry = context.runs.find(id);
      entry != nullptr && entry->is_open && !entry->active)
    release_followers(context, entry->record());
}

void settle_workflows(job_parts& parts) {
  review_workflows(parts.context);
  parts.backfills.advance();
}

void settle_job(job_parts& parts, const std::string& id) {
  auto* job = parts.context.jobs.find(id);
  parts.job_wakeups.set(
    id, job != nullptr ? advance_schedule(parts.context, *job) : std::nullopt);
  release_peers(parts.context, id);
  advance_once(parts.context, id);
  if (job == nullptr)
    return;
  if (job->backup)
    wake_backup_runs(parts.context, *job);
  review_job(parts.context, *job);
  parts.history.trim(*job);
  if (job->is_temporary)
    parts.job_wakeups.set(id, remove_if_unused(parts.context, *job));
}

} // namespace

job_machine::job_machine(uint64_t seed, service::task_scope scope,
                         job_limits limits)
  : parts_(std::make_unique<job_parts>(seed, std::move(scope), limits)) {
  // nop
}

job_machine::~job_machine() = default;

void job_machine::set_time(timestamp now) {
  constexpr timestamp clock_jitter = 1'000;
  if (now < std::exchange(parts_->context.now, now) - clock_jitter
      && has_begun_)
    adapt_to_clock(parts_->context);
}

void job_machine::subscribed(const v1::scheduler::Event::Subscribed& what) {
  auto& context = parts_->context;
  context.is_connected = true;
  parts_->queue.subscribed();
  context.framework_id = what.framework_id().value();
  context.generation = std::max(context.generation, what.generation());
  context.home_region
    = what.master_info().domain().fault_domain().region().name();
  if (has_begun_)
    resume_parts(*parts_);
}

void job_machine::disconnected() {
  parts_->context.is_connected = false;
}

status job_machine::load(const std::string& key, const std::string& value) {
  auto& context = parts_->context;
  if (key == scheduler_key)
    return parts_->restore.load(value);
  if (kit::requirements::has_key(key))
    return context.jobs.requirements.load(key);
  if (context.jobs.load(key, value) || context.runs.load(key, value)
      || context.requests.load(key, value)
      || context.backfills.load(key, value))
    return {};
  if (context.workflows.load(key, value)) {
    context.runs.changed_workflows().insert(key.substr(key.find('/') + 1));
    return {};
  }
  return fail(errc::store_corrupt,
              "the job scheduler cannot read its key " + key
                + ", which is damaged or of a newer release");
}

void job_machine::begin() {
  has_begun_ = true;
  auto& context = parts_->context;
  const auto& runs = context.runs.all();
  for (auto next = runs.begin(); next != runs.end();) {
    const auto& entry = (next++)->second;
    // A job's runs are erased after the job, in further transactions.
    if (auto run = entry.record(); context.jobs.find(run.job()) == nullptr)
      drop_run(context, entry.number);
    else if (entry.is_open)
      context.changed_runs.insert(run.id());
  }
  parts_->link.begin();
  resume_workflows(context);
  adapt_to_clock(context);
  if (context.is_connected)
    resume_parts(*parts_);
}

void job_machine::handle(const v1::scheduler::Event& event) {
  if (parts_->restore.take_event(event))
    return;
  if (event.has_update()) {
    parts_->queue.task_changed(event.update().status().task_id().value());
    parts_->attempts.take_update(event.update().status());
  }
  if (event.type() == v1::scheduler::Event::DEMANDS)
    parts_->queue.stated().take_statuses(event.demands());
  if (event.has_offers()) {
    settle();
    parts_->queue.take_offers(event.offers(), !parts_->is_paused());
  }
}

void job_machine::settle() {
  auto& context = parts_->context;
  if (context.is_connected) {
    parts_->restore.ask_if_due();
    parts_->attempts.reconcile_if_due();
  }
  if (parts_->is_paused())
    return;
  auto& runs = context.changed_runs;
  auto& jobs = context.changed_jobs;
  parts_->run_wakeups.take_due(context.now, runs);
  parts_->job_wakeups.take_due(context.now, jobs);
  parts_->backfills.resume();
  // Runs go first: one that has just ended overlaps with no planned time.
  // Workflows go before jobs, whose history loses only the runs of ended ones.
  const auto& workflows = context.runs.changed_workflows();
  while (!runs.empty() || !workflows.empty() || !jobs.empty()) {
    if (!runs.empty())
      settle_run(*parts_, runs.extract(runs.begin()).value());
    else if (!workflows.empty())
      settle_workflows(*parts_);
    else
      settle_job(*parts_, jobs.extract(jobs.begin()).value());
  }
  parts_->history.trim_total();
  parts_->link.settle();
}

std::optional<timestamp> job_machine::next_deadline() const {
  std::optional<timestamp> next;
  if (parts_->context.is_connected)
    next = kit::earliest(
      {parts_->restore.next_deadline(), parts_->attempts.next_deadline()});
  if (!parts_->is_paused())
    next = kit::earliest(
      {next, parts_->job_wakeups.next(), parts_->run_wakeups.next(),
       parts_->backfills.next_deadline(), parts_->queue.next_deadline()});
  return next;
}

std::vector<v1::scheduler::Call> job_machine::take_calls() {
  return parts_->queue.take_calls();
}

kit::commit_queue& job_machine::commits() {
  return parts_->context.commits;
}

const job_context& job_machine::view() const {
  return parts_->context;
}

} // namespace agora::jobs
