// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/service_link.hpp"

#include "actors/frameworks/job/job_explanation.hpp"
#include "actors/frameworks/job/job_parts.hpp"
#include "actors/frameworks/job/model/job_codec.hpp"
#include "actors/frameworks/job/planning/prerequisite_planner.hpp"
#include "actors/frameworks/job/runs/backup_jobs.hpp"
#include "actors/frameworks/job/runs/job_deployment.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"
#include "runtime/contract/task_names.hpp"

namespace agora::jobs {

void service_link::begin() {
  for (const auto& [id, job] : parts_.context.jobs.all())
    if (job.record.has_release_step())
      jobs_.insert(id);
    else if (job.backup)
      backups_.insert(id);
}

service::LinkAnswer service_link::exchange(service::LinkRequest request) {
  auto& context = parts_.context;
  request_ = std::move(request);
  for (const auto& news : request_.runs())
    if (auto* run = context.runs.find_active(news.id())) {
      run->apps = news;
      context.changed_runs.insert(news.id());
    }
  withdraw_unlisted();
  std::map<int, status> refusals;
  for (int i = 0; i < request_.steps_size(); ++i)
    if (auto refused = define(request_.steps(i)))
      refusals[i] = refused;
  auto made = answer();
  told_ = made.SerializeAsString();
  keep_backup_jobs(made);
  for (const auto& [index, why] : refusals) {
    auto& outcome = *made.mutable_steps(index)->mutable_outcome();
    outcome.set_state(JobOutcome::FAILED);
    outcome.set_text("its `before` cannot start");
    outcome.set_detail(text_of(why));
  }
  return made;
}

void service_link::keep_backup_jobs(service::LinkAnswer& answer) {
  auto& context = parts_.context;
  auto unlisted = backups_;
  for (const auto& wanted : std::exchange(*request_.mutable_backups(), {})) {
    unlisted.erase(wanted.id());
    if (auto bad = define_backup_job(context, wanted))
      (*answer.mutable_refused_backups())[wanted.work().app()] = text_of(bad);
    else if (backups_.insert(wanted.id()).second)
      parts_.restore.jobs_added();
  }
  // In the order of their ids, each _load goes before its _restore.
  for (const auto& id : unlisted) {
    wake_backup_runs(context, *context.jobs.find(id));
    apply_deployment(context, {.removed = {id}}, {});
    backups_.erase(id);
  }
}

void service_link::withdraw_unlisted() {
  auto& context = parts_.context;
  std::map<std::string, std::string> keys;
  for (const auto& step : request_.steps())
    keys[step.app() + before_job_suffix] = step.key();
  for (const auto& id : jobs_) {
    auto& job = *context.jobs.find(id);
    if (const auto& key = job.record.release_step();
        key.empty() || key == keys[id])
      continue;
    context.commits.atomically([&] {
      job.record.set_release_step("");
      job.record.clear_due();
      context.jobs.save(job);
      // With this cause an unreachable task is not given up, so the next
      // release cannot run beside it.
      for (auto number : context.runs.of_job(id).active)
        stop_run(context, context.runs.active_at(number), Run::REPLACED,
                 "its release was withdrawn");
    });
  }
}

status service_link::define(const service::LinkRequest::Step& step) {
  auto& context = parts_.context;
  auto id = step.app() + before_job_suffix;
  const auto* stored = context.jobs.find(id);
  if (!step.has_task()
      || (stored != nullptr && stored->record.release_step() == step.key()))
    return {};
  if (stored != nullptr && !jobs_.contains(id))
    return fail(errc::conflict, "another job has the id " + id);
  Job job;
  job.set_id(id);
  job.set_once(true);
  job.set_at_most_once(true);
  job.set_high_priority(true);
  *job.mutable_task() = step.task();
  findings found;
  // Its JSON has only those keys of the app that jobs have too.
  job_change change{{{read_job(write_job(job), "", found)}}};
  if (auto plan = plan_deployment(context, change, found); !plan)
    return plan.error();
  context.commits.atomically([&] {
    apply_deployment(context, change, {{deployed_job::action::update}});
    auto& made = *context.jobs.find(id);
    made.record.set_release_step(step.key());
    made.record.set_due(true);
    context.jobs.save(made);
  });
  jobs_.insert(id);
  parts_.restore.jobs_added();
  return {};
}

service::LinkAnswer service_link::answer() const {
  const auto& context = parts_.context;
  service::LinkAnswer made;
  for (const auto& step : request_.steps()) {
    auto& item = *made.add_steps();
    item.set_key(step.key());
    std::vector<std::string> ids{step.after_jobs().begin(),
                                 step.after_jobs().end()};
    if (const auto* own = context.jobs.find(step.app() + before_job_suffix);
        own != nullptr && own->record.release_step() == step.key())
      ids.push_back(own->id);
    if (ids.empty())
      continue;
    *item.mutable_outcome() = outcome_of_jobs(parts_, ids);
    for (const auto& app : open_prerequisites(context, ids).apps)
      item.add_apps(app);
  }
  for (const auto& id : context.awaiting_apps)
    if (const auto* run = context.runs.find_active(id)) {
      const auto& job = *context.jobs.find(run->record.job());
      auto& item = *made.add_runs();
      item.set_id(id);
      item.set_version(job.record.version());
      item.mutable_apps()->Assign(job.after_apps.begin(), job.after_apps.end());
      item.mutable_started_apps()->Assign(job.started_apps.begin(),
                                          job.started_apps.end());
    }
  return made;
}

void service_link::settle() {
  auto& context = parts_.context;
  std::erase_if(jobs_, [&](const std::string& id) {
    auto is_over = context.jobs.find(id)->record.release_step().empty()
                   && context.runs.of_job(id).active.empty();
    if (is_over)
      apply_deployment(context, {.removed = {id}}, {});
    return is_over;
  });
  std::erase_if(context.awaiting_apps, [&](const std::string& id) {
    const auto* run = context.runs.find_active(id);
    return run == nullptr || !awaits_apps(context, *run);
  });
  if (told_ && *told_ != answer().SerializeAsString()) {
    told_.reset();
    context.commits.notify_owner();
  }
}

} // namespace agora::jobs
