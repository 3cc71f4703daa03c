// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler_survey/scheduler_survey.hpp"

#include "actors/doctor/checks.hpp"
#include "actors/doctor/volume_facts.hpp"
#include "actors/scheduler_survey/backup_checks.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/http/runtime_route.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/workers/await_jobs.hpp"

#include <set>

namespace agora::doctor {

namespace {

/// Makes the commands in `remedy` reach the framework's scheduler.
std::string addressed_remedy(std::string remedy, const std::string& flag) {
  for (auto at = remedy.find("`agora "); at != std::string::npos;
       at = remedy.find("`agora ", at + flag.size())) {
    at = remedy.find('`', at + 1);
    if (at == std::string::npos)
      break;
    remedy.insert(at, flag);
  }
  return remedy;
}

/// A job that waits briefly, or that a user has suspended, is no problem.
void add_job_finding(const json_value& job,
                     const session::FrameworkSummary& framework,
                     Diagnosis& out) {
  const auto& health = job["health"];
  const auto& state = health["state"].text();
  if (state == "waiting" || state == "halted")
    return;
  auto flag = flag_to_reach(&framework);
  auto problem = state + ": " + health["reason"].text();
  if (health["restarts"].number() > 0)
    problem += " (restarts: " + to_json(health["restarts"]) + ")";
  add_finding(out, Finding::WARNING, "job",
              "job " + job["id"].text()
                + (flag.empty() ? "" : " of " + subject_of(framework)),
              problem,
              "`agora explain job " + job["id"].text() + flag + "` says why.");
}

void examine_jobs(const scheduler_survey& from,
                  const session::FrameworkList& reachable,
                  const scheduler_survey::taker& take) {
  constexpr int pages_limit = 100;
  const std::string path = "/agora/jobs?unhealthy=true&limit=1000";
  for (auto& [framework, page] : from.ask(reachable, path)) {
    Diagnosis found;
    for (int i = 0; page && i < pages_limit; ++i) {
      for (const auto& job : (*page)["jobs"].items())
        add_job_finding(job, *framework, found);
      auto next = (*page)["next"].text();
      if (next.empty())
        break;
      page = from.get(*framework, path + "&after=" + percent_encode(next));
    }
    if (!page)
      add_unchecked(found, "jobs of " + subject_of(*framework),
                    text_of(page.error()));
    take(*framework, found);
  }
}

void examine_planned_backups(const scheduler_survey& from,
                             const session::FrameworkList& reachable,
                             const scheduler_survey::taker& take) {
  if (reachable.frameworks().empty())
    return;
  auto list = from.list_volumes();
  if (!list) {
    Diagnosis found;
    add_unchecked(found, "volumes", text_of(list.error()));
    return take(reachable.frameworks(0), found);
  }
  if (list->volumes().empty())
    return;
  auto now_ms = to_nanoseconds(std::chrono::system_clock::now()) / 1'000'000;
  for (const auto& [framework, body] :
       from.ask(reachable, "/agora/volume-users")) {
    Diagnosis found;
    if (body)
      examine_backups(*list, (*body)["users"].items(), now_ms, found);
    else
      add_unchecked(found, "volumes of " + subject_of(*framework),
                    text_of(body.error()));
    for (auto& one : *found.mutable_findings())
      one.set_remedy(addressed_remedy(one.remedy(), flag_to_reach(framework)));
    take(*framework, found);
  }
}

/// @param reachable Have answered, and named their stuck actors themselves.
void examine_stuck_schedulers(const scheduler_survey& from,
                              const session::FrameworkList& all,
                              const session::FrameworkList& reachable,
                              const scheduler_survey::taker& take) {
  std::set<std::string> answered;
  for (const auto& framework : reachable.frameworks())
    answered.insert(framework.info().id().value());
  session::FrameworkList others;
  for (const auto& framework : all.frameworks())
    if (!answered.contains(framework.info().id().value()))
      *others.add_frameworks() = framework;
  for (const auto& [framework, body] :
       from.ask(others, runtime_path, serves_runtime)) {
    NodeRuntime report;
    Diagnosis found;
    if (body && !from_json(to_json(*body), report)
        && add_stuck_actors(found, subject_of(*framework), report.actors()))
      take(*framework, found);
  }
}

} // namespace

bool has_apps(const session::FrameworkSummary& framework) {
  return framework.lineage().declaration().has_tenancy()
         || framework.key()
              == std::string{service_key_prefix} + framework.info().name();
}

bool serves_runtime(const session::FrameworkSummary& framework) {
  return has_apps(framework) || has_label(framework.info(), durable_label);
}

std::vector<scheduler_answer> scheduler_survey::ask(
  const session::FrameworkList& all, const std::string& path,
  bool (*is_asked)(const session::FrameworkSummary&)) const {
  std::vector<scheduler_answer> answers;
  for (const auto& one : all.frameworks())
    if (is_asked(one))
      answers.push_back({&one, fail(errc::unreachable, "it has no scheduler")});
  await_jobs("scheduler survey", answers.size(), [&](size_t i) {
    // Another process may have the last address of one that is gone.
    if (answers[i].framework->state() == "connected")
      answers[i].body = get(*answers[i].framework, path);
  });
  return answers;
}

session::FrameworkList
scheduler_survey::examine(const session::FrameworkList& all,
                          const taker& take) const {
  constexpr size_t diagnosis_bytes = size_t{1} << 20;
  auto path = "/agora/doctor?stuckAfter=" + std::to_string(stuck_after.count());
  // A scheduler that hangs is spared the questions about jobs and volumes.
  session::FrameworkList reachable;
  for (const auto& [framework, body] : ask(all, path)) {
    Diagnosis theirs;
    Diagnosis found;
    auto owner = " of " + subject_of(*framework);
    if (auto bad = body ? from_json(to_json(*body), theirs, {diagnosis_bytes})
                        : body.error()) {
      theirs.Clear();
      add_unchecked(found, "apps" + owner, text_of(bad));
    } else {
      *reachable.add_frameworks() = *framework;
    }
    auto flag = flag_to_reach(framework);
    for (const auto& one : theirs.findings())
      add_finding(found, one.severity(), one.check(),
                  one.subject() + (flag.empty() ? "" : owner), one.problem(),
                  addressed_remedy(one.remedy(), flag));
    take(*framework, found);
  }
  examine_jobs(*this, reachable, take);
  examine_planned_backups(*this, reachable, take);
  examine_stuck_schedulers(*this, all, reachable, take);
  return reachable;
}

} // namespace agora::doctor
