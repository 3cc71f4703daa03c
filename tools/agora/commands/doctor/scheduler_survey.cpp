// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/doctor/scheduler_survey.hpp"

#include "actors/doctor/checks.hpp"
#include "actors/doctor/volume_facts.hpp"
#include "runtime/contract/markers.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/doctor/backup_checks.hpp"
#include "tools/agora/commands/doctor/drill_command.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/output/framework_views.hpp"

#include <atomic>
#include <thread>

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

void add_job_findings(const tool_settings& tool, const Snapshot& reachable,
                      Diagnosis& out) {
  const std::string path = "/agora/jobs?unhealthy=true&limit=1000";
  for (auto& [framework, page] : ask_schedulers(tool, reachable, path)) {
    if (page && !(*page)["next"].is_null())
      page = services_client{tool, *framework}.get_pages(
        "/agora/jobs?unhealthy=true&", "jobs");
    if (page)
      for (const auto& job : (*page)["jobs"].items())
        add_job_finding(job, *framework, out);
    // A release without jobs has none that fail.
    else if (code_of(page.error()) != errc::not_found)
      add_unchecked(out, "jobs of " + subject_of(*framework),
                    text_of(page.error()));
  }
}

void add_backup_findings(const tool_settings& tool, const Snapshot& reachable,
                         Diagnosis& out) {
  if (reachable.frameworks().frameworks().empty())
    return;
  cluster_client masters{tool.masters, tool.timeout};
  auto list = list_volumes(masters);
  if (!list)
    return add_unchecked(out, "volumes", text_of(list.error()));
  if (list->volumes().empty())
    return;
  for (const auto& [framework, body] :
       ask_schedulers(tool, reachable, "/agora/volume-users")) {
    Diagnosis found;
    if (body)
      examine_backups(*list, (*body)["users"].items(),
                      style_of(tool).now_ns / 1'000'000, found);
    // An older release has no backups of volumes.
    else if (code_of(body.error()) != errc::not_found)
      add_unchecked(out, "volumes of " + subject_of(*framework),
                    text_of(body.error()));
    for (const auto& one : found.findings())
      add_finding(out, one.severity(), one.check(), one.subject(),
                  one.problem(),
                  addressed_remedy(one.remedy(), flag_to_reach(framework)));
  }
}

} // namespace

bool has_apps(const session::FrameworkSummary& framework) {
  return is_tenant(framework)
         || framework.key()
              == std::string{service_key_prefix} + framework.info().name();
}

std::vector<scheduler_answer> ask_schedulers(const tool_settings& tool,
                                             const Snapshot& seen,
                                             const std::string& path) {
  constexpr size_t threads_limit = 8;
  std::vector<scheduler_answer> answers;
  for (const auto& one : seen.frameworks().frameworks())
    if (!seen.is_old() && has_apps(one))
      answers.push_back({&one, fail(errc::unreachable, "it has no scheduler")});
  std::atomic<size_t> next = 0;
  auto work = [&] {
    for (auto i = next++; i < answers.size(); i = next++)
      // Another process may have the last address of one that is gone.
      if (answers[i].framework->state() == "connected")
        answers[i].body
          = services_client{tool, *answers[i].framework}.get(path);
  };
  std::vector<std::thread> threads;
  while (threads.size() < std::min(threads_limit, answers.size()))
    threads.emplace_back(work);
  for (auto& thread : threads)
    thread.join();
  return answers;
}

void add_scheduler_findings(const tool_settings& tool, const Snapshot& seen,
                            std::chrono::seconds stuck_after, Diagnosis& out) {
  constexpr size_t diagnosis_bytes = size_t{1} << 20;
  auto path = "/agora/doctor?stuckAfter=" + std::to_string(stuck_after.count());
  // A scheduler that hangs costs one timeout and one finding, not two.
  Snapshot reachable;
  for (const auto& [framework, body] : ask_schedulers(tool, seen, path)) {
    Diagnosis theirs;
    auto owner = " of " + subject_of(*framework);
    if (auto bad = body ? from_json(to_json(*body), theirs, {diagnosis_bytes})
                        : body.error()) {
      add_unchecked(out, "apps" + owner,
                    code_of(bad) == errc::not_found
                      ? "its scheduler is of an older release"
                      : text_of(bad));
      continue;
    }
    *reachable.mutable_frameworks()->add_frameworks() = *framework;
    auto flag = flag_to_reach(framework);
    for (const auto& one : theirs.findings())
      add_finding(out, one.severity(), one.check(),
                  one.subject() + (flag.empty() ? "" : owner), one.problem(),
                  addressed_remedy(one.remedy(), flag));
  }
  add_job_findings(tool, reachable, out);
  add_backup_findings(tool, reachable, out);
  add_zone_findings(tool, seen, reachable.frameworks(), out);
}

} // namespace agora::doctor
