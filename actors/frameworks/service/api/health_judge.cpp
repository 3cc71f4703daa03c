// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/health_judge.hpp"

#include "actors/doctor/findings.hpp"
#include "actors/frameworks/service/balancing/route_judge.hpp"
#include "actors/frameworks/service/deployment/crash_watch.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/state/primary_role.hpp"
#include "actors/frameworks/service/state/restart_rules.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/contract/owned_objects.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::service {

namespace {

/// During an upgrade, the last failure may be one of the old version.
bool describes_crash(const service_entry& service) {
  const auto* failed = service.find_version(service.failure.version());
  return failed == nullptr || failed->config() == service.failure.config();
}

std::string crash_reason(const service_entry& service) {
  const auto& failure = service.failure;
  if (!describes_crash(service))
    return "its new version keeps failing, and the old one has failed too";
  if (failure.state() == v1::TASK_FINISHED
      && service.last_spec().app().has_docker_rules())
    return "it ends with status 0, and is started again; if it is to run "
           "once, give it restart: on-failure";
  if (failure.state() == v1::TASK_FINISHED)
    return "it ends with status 0, and is started again; if it is to run "
           "once, it may be a job (kind: job)";
  return (failure.state() == v1::TASK_KILLED ? "it is unhealthy: " : "")
         + failure.message();
}

bool has_lost_data(const service_table& table, const service_entry& service) {
  return std::ranges::any_of(table.reservations_of(service.id),
                             [&](const std::string& id) {
                               return table.reservations.at(id).awaits_data();
                             });
}

std::string remedy_for_loss(const App& app) {
  if (app.has_backup())
    return "run `agora volume restore " + app.id() + "`";
  return app.labels().contains(owner_label)
           ? restore_by_owner(app.labels().at(owner_label), app.id())
           : "run `agora volume forget " + app.id() + "`";
}

/// Another attempt would fail in the same way, whatever else starts meanwhile.
bool cannot_start(const FailureRecord& failure) {
  auto cause = cause_of(failure);
  // A shell exits with 126 or 127 if it cannot execute a program.
  return failure.state() == v1::TASK_ERROR || cause.exit_code() == 126
         || cause.exit_code() == 127
         || cause.kind() == v1::TaskCause::NOT_EXECUTABLE
         || cause.kind() == v1::TaskCause::UNKEPT_VOLUME
         || cause.kind() == v1::TaskCause::IMAGE_MISSING;
}

/// The app's own command or init step has ended. A command whose end nobody
/// saw, as after a reboot, is not to blame.
bool has_command_ended(const FailureRecord& failure) {
  auto cause = cause_of(failure);
  return failure.state() == v1::TASK_FINISHED
         || cause.step() == v1::TaskCause::INIT
         || (cause.step() == v1::TaskCause::COMMAND
             && (cause.has_exit_code() || cause.has_signal()));
}

const char* crash_code(const service_table& table,
                       const service_entry& service) {
  return service.failure.state() == v1::TASK_FAILED && describes_crash(service)
             && has_command_ended(service.failure)
             && !has_lost_data(table, service)
           ? codes::command_failed
           : "";
}

/// Why an instance of `spec` is unhealthy; empty if none is.
std::string unhealthy_reason(const service_entry& service, const Spec& spec) {
  for (const auto& [id, one] : service.instances)
    for (const auto& task : one.record.tasks())
      if (task.has_healthy() && !task.healthy() && !one.is_unknown()
          && one.record.config() == spec.config())
        return "an instance is unhealthy: " + task.failure_cause();
  return {};
}

std::string duration_text(timestamp length) {
  return doctor::rough_duration(std::chrono::milliseconds{length});
}

} // namespace

bool awaits_checks(const instance& one) {
  return one.is_running() && !one.is_available() && !one.is_unknown()
         && !one.record.stopping() && one.healthy() != false;
}

std::string instance_counts::text() const {
  return fmt::format("{} of {} instances are available", available, wanted);
}

instance_counts health_judge::counts_of(const service_entry& service) const {
  const auto* spec = view_.context.table.effective_spec(service);
  instance_counts counts;
  if (spec == nullptr || service.record.has_asleep_since())
    return counts;
  counts.wanted = service.agents ? view_.plan_of(service).wanted
                                 : lasting_instances(service, *spec);
  auto trial = trial_of(*spec);
  for (const auto& [id, one] : service.instances) {
    counts.available += one.is_available() && !one.is_unknown() ? 1 : 0;
    counts.lasting += has_lasted(one, trial, view_.context.now) ? 1 : 0;
  }
  return counts;
}

kit::health health_judge::health_of(const service_entry& service) {
  using enum kit::health::state;
  const auto& table = view_.context.table;
  const auto& failure = service.failure;
  const auto* spec = table.effective_spec(service);
  if (service.record.has_asleep_since())
    return {fine, 0, "the next request wakes it", true};
  if (auto wait = view_.preparations.explain(service);
      !wait.empty() && (spec == nullptr || !is_crashing(service, *spec)))
    return {overdue_reason(service).empty() ? deploying : overdue, 0, wait};
  if (spec == nullptr && is_upgrade_halted(table, service))
    return {halted, 0, "its deployment was cancelled; deploy it again"};
  if (spec == nullptr)
    return {deploying, 0, "it waits for its deployment's earlier steps"};
  // Records of older releases have only the streak.
  auto restarts = failure.config() == spec->config()
                    ? std::max<uint64_t>(failure.restarts(), failure.streak())
                    : 0;
  if (const auto* growth = view_.reservations.growth_of(service.id);
      growth != nullptr && !has_lost_data(table, service))
    return {growth->is_refused ? never_fits : waiting, restarts,
            growth->text()
              + (is_crashing(service, *spec)
                   ? "; it also crashes: " + crash_reason(service)
                   : "")};
  if (ended_of(service, *spec).failed() > 0
      && counts_of(service).available < counts_of(service).wanted)
    return {crashing, ended_of(service, *spec).restarts(),
            failure.message()
              + ", and its restart policy leaves it stopped; "
                "`agora app restart` starts it",
            false, codes::not_restarted};
  if (ended_of(service, *spec).succeeded() > 0
      && counts_of(service).wanted == 0)
    return {fine, restarts, "it has ended with status 0", false, codes::ended};
  if (auto peer = awaited_start(table, service); !peer.empty())
    return {deploying, restarts, "it waits for " + peer + " to start"};
  if (is_crashing(service, *spec))
    return {crashing, restarts,
            has_lost_data(table, service) ? "its data was lost with its agent; "
                                              + remedy_for_loss(spec->app())
                                          : crash_reason(service),
            false, crash_code(table, service)};
  if (auto why = primary_problem(service);
      !why.empty() && !claimants_of(service).empty())
    return {failing, restarts, why};
  auto answers = answers_of(service);
  if (answers.outage)
    return {failing, restarts, "it " + answers.outage->text, false,
            answers.outage->code};
  if (auto why = why_left_out(view_.context, view_.balancers, service);
      !why.empty())
    return {failing, restarts, "it is not routed: " + why, false,
            codes::route_refused};
  if (auto why = failed_requests(service); !why.empty())
    return {failing, restarts, why, false, codes::requests_fail};
  if (is_upgrade_halted(table, service))
    return {halted, restarts,
            "its deployment was cancelled, and an older version runs; deploy "
            "it again, or roll it back"};
  const demand_key key{service.id};
  auto demand = view_.launches.demands().find(key);
  auto room
    = demand != view_.launches.demands().end() && !demand->second.is_wish
        ? view_.launches.explain(key)
        : "";
  if (!room.empty() && view_.launches.never_fits(key))
    return {never_fits, restarts, room, false,
            view_.launches.obstacle_code(key)};
  if (auto late = overdue_reason(service); !late.empty())
    return {overdue, restarts, late};
  if (!room.empty())
    return {waiting, restarts, room, false, view_.launches.obstacle_code(key)};
  return health_of_instances(service, *spec, restarts, answers);
}

kit::health
health_judge::health_of_instances(const service_entry& service,
                                  const Spec& spec, uint64_t restarts,
                                  const answer_survey& answers) const {
  using enum kit::health::state;
  auto counts = counts_of(service);
  auto lack = counts.available < counts.wanted ? counts.text() : "";
  if (auto why = unhealthy_reason(service, spec); !why.empty())
    lack += (lack.empty() ? "" : "; ") + why;
  const auto& worst = answers.worst;
  if (worst && (lack.empty() || worst->how > answer_problem::degree::starting))
    lack += (lack.empty() ? "an instance " : "; an instance ") + worst->text;
  if (lack.empty()
      && std::ranges::any_of(service.instances, [](const auto& entry) {
           return awaits_checks(entry.second);
         }))
    lack = "an instance has yet to pass its checks";
  if (view_.context.table.blocker_of(service) != nullptr)
    return {
      deploying, restarts,
      service.has_canary() && !worst ? "its canary has yet to pass" : lack,
      false,
      worst && worst->how >= answer_problem::degree::stuck ? worst->code : ""};
  if (counts.available < counts.wanted)
    return {waiting, restarts, lack};
  if (auto why = primary_problem(service); !why.empty())
    return {waiting, restarts, why};
  if (answers.doubt)
    return {unknown, restarts, "it " + answers.doubt->text, false,
            answers.doubt->code};
  auto is_healing = service.failure.at() > spec.scaled_at();
  if (worst && worst->how != answer_problem::degree::unknown)
    return {is_healing || worst->how >= answer_problem::degree::lasting
              ? waiting
              : deploying,
            restarts, lack, false, worst->code};
  if (counts.lasting < counts.wanted)
    return {is_healing ? waiting : deploying, restarts,
            "an instance has yet to run for minReadySeconds"};
  for (const auto& [id, one] : service.instances)
    if (one.record.uses_copies())
      return {
        fine, restarts,
        service.copies.is_behind_upload
          ? "its binds' volumes have the files of an unfinished release, so it "
            "has read-only copies until the next release or rollback"
          : "its binds' volumes were out of reach, so it has read-only copies "
            "until `agora app restart`",
        false, codes::uses_copies};
  return {fine, restarts, ""};
}

std::string health_judge::failed_requests(const service_entry& service) const {
  for (const auto& entry : view_.traffic.versions(service.id)) {
    auto config = entry.first;
    auto seen = view_.traffic.failures(service.id, config);
    // A canary has its own judge, and errors say nothing about later instances.
    if (!seen || (service.has_canary() && config == service.target()->config())
        || std::ranges::none_of(service.instances, [&](const auto& named) {
             const auto& one = named.second;
             return one.record.config() == config && one.is_available()
                    && std::max(one.ready_at(), one.listening.serves_from)
                         <= seen->at;
           }))
      continue;
    return fmt::format(
      "{} {} requests of {} failed",
      seen->errors == seen->requests ? "all"
                                     : std::to_string(seen->errors) + " of",
      seen->requests,
      view_.context.now - seen->at < traffic_table::failure_window
        ? "the last minute"
        : "its last minute with requests");
  }
  return {};
}

std::string health_judge::overdue_reason(const service_entry& service) {
  constexpr timestamp forgotten_after = 86'400'000;
  const auto* lock = view_.context.table.lock_of(service);
  if (lock == nullptr || !lock->pending.contains(service.id))
    return {};
  auto now = view_.context.now;
  // A canary that has its share waits on purpose, unless it was forgotten.
  if (const auto& canary = service.record.canary();
      service.has_canary() && canary.has_shifted_at())
    return now - canary.shifted_at() < forgotten_after
             ? ""
             : "its canary has been at one step for "
                 + duration_text(now - canary.shifted_at());
  auto idle = now - last_progress(*lock);
  return idle < stuck_after_
           ? ""
           : fmt::format("deployment {} has made no progress for {}", lock->id,
                         duration_text(idle));
}

bool health_judge::needs_change(const service_entry& service) const {
  const auto* lock = view_.context.table.lock_of(service);
  const auto* spec = view_.context.table.effective_spec(service);
  // A canary or a deadline ends with a rollback, which is worth the wait. So is
  // a new version whose turn has yet to come.
  if (spec == nullptr || spec != service.target() || service.has_canary()
      || (lock != nullptr && lock->record.has_deadline()))
    return false;
  if (const auto* growth = view_.reservations.growth_of(service.id))
    return growth->is_refused;
  if (ended_of(service, *spec).failed() > 0 && lock != nullptr)
    return true;
  auto like_docker = spec->app().docker_defaults();
  if (!is_crashing(service, *spec) || !describes_crash(service))
    return like_docker && !unhealthy_reason(service, *spec).empty();
  return cannot_start(service.failure)
         || (like_docker
             && cause_of(service.failure).step() == v1::TaskCause::PULL)
         || (service.old_spec() == nullptr && !is_checked(*spec)
             && has_command_ended(service.failure));
}

/// When the deployment began, or last got an instance to work. A long rollout
/// that moves on is not stuck.
timestamp health_judge::last_progress(const deployment& lock) {
  auto [known, is_new] = progress_.try_emplace(lock.id, lock.record.version());
  auto& last = known->second;
  if (!is_new || view_.context.now - last < stuck_after_)
    return last;
  for (const auto& step : lock.steps)
    for (const auto& id : step) {
      const auto* service = view_.context.table.find(id);
      if (service == nullptr)
        continue;
      last = std::max({last, service->record.canary().entered_at(),
                       service->record.last_canary().at()});
      for (const auto& [name, which] : service->instances)
        if (which.is_proven()
            && which.record.config() == service->last_spec().config())
          last = std::max(last, which.record.started_at());
    }
  return last;
}

} // namespace agora::service
