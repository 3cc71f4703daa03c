// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/release_watch.hpp"

#include "runtime/base/utf8.hpp"
#include "tools/agora/output/progress_printer.hpp"

#include <algorithm>
#include <cstdio>
#include <thread>

namespace agora::compose {

result<json_value> await_release(release_client& releases, uint32_t number,
                                 std::chrono::steady_clock::time_point until,
                                 bool only_early_jobs) {
  using namespace std::chrono_literals;
  progress_printer progress;
  for (auto pause = 5'000us;; pause = std::min(pause * 11 / 10, 200'000us)) {
    auto seen = releases.get(number);
    auto is_late = std::chrono::steady_clock::now() >= until;
    if (seen ? (*seen)["state"].text() != "RUNNING" || is_late
                 || (only_early_jobs && (*seen)["hasEarlyJobs"].is_true())
             : code_of(seen.error()) != errc::unreachable || is_late) {
      progress.clear();
      return seen;
    }
    if (seen && pause > 50ms && !(*seen)["waitsFor"].text().empty())
      progress.show(printable((*seen)["waitsFor"].text()));
    std::this_thread::sleep_for(pause);
  }
}

status explain_failure(release_client& releases, const json_value& release,
                       const status& seen, std::chrono::milliseconds timeout) {
  auto name = "release " + to_json(release["number"]);
  auto is_running = release["state"].text() == "RUNNING";
  auto why
    = is_running ? release["waitsFor"].text() : release["failure"].text();
  if (release["rolledBackBy"].is_null()) {
    std::fputs(runs_view(release).c_str(), stderr);
    if (seen && !release["cancelled"].is_true())
      return seen;
    return is_running
             ? fail(errc::timeout,
                    name + " is still running after --wait-timeout: " + why)
             : fail(errc::conflict, name + " failed: " + why);
  }
  std::fprintf(stderr, "%s failed; rolling back\n", name.c_str());
  auto back = await_release(
    releases, static_cast<uint32_t>(release["rolledBackBy"].number()),
    std::chrono::steady_clock::now() + timeout);
  if (back)
    std::fputs(runs_view(*back).c_str(), stderr);
  auto outcome
    = !back ? "its rollback is unknown: " + text_of(back.error())
      : (*back)["state"].text() == "SUCCEEDED"
        ? "it was rolled back to release " + to_json((*back)["restores"])
        : "its rollback has not succeeded: " + (*back)["failure"].text()
            + (*back)["waitsFor"].text();
  return fail(errc::conflict, name + " failed, and " + outcome + ". " + why);
}

std::string runs_view(const json_value& release) {
  std::string text;
  for (const auto& run : release["runs"].items()) {
    auto origin = run["release"].is_null()
                    ? "a version of no release"
                    : "release " + to_json(run["release"]);
    auto count = run["instances"].number();
    text += printable("  " + run["kind"].text() + " " + run["id"].text() + ": "
                      + origin)
            + (run["instances"].is_null() ? ""
               : count == 0               ? ", no working instance"
               : count == 1               ? ", 1 instance"
                            : ", " + to_json(run["instances"]) + " instances")
            + "\n";
  }
  return (text.empty() ? text : "What runs now:\n" + text)
         + unreturned_view(release);
}

std::string unreturned_view(const json_value& release) {
  std::string text;
  for (const auto& sentence : release["unreturnedBinds"].items())
    text += "warning: " + printable(sentence.text()) + "\n";
  return text;
}

status follow_outcome(const project_sender& project, const Outcome& outcome) {
  using namespace std::chrono_literals;
  const auto& settings = project.settings;
  const auto& tenant = outcome.tenant();
  site_plan plan;
  for (const auto& id : outcome.deployments())
    plan.deployments.emplace(tenant, id);
  plan.services[tenant] = {outcome.apps().begin(), outcome.apps().end()};
  plan.once_jobs[tenant]
    = {outcome.once_jobs().begin(), outcome.once_jobs().end()};
  if (!outcome.has_release())
    return settings.wait ? await_site(plan, project.cluster) : status{};
  release_client releases{project.cluster.scheduler_of(tenant), project.group};
  auto until = std::chrono::steady_clock::now() + settings.wait_timeout;
  // Until then, a one-time job would show the result of its old definition.
  auto release = await_release(releases, outcome.release(), until, true);
  if (!release)
    return release.error();
  if (!settings.wait
      && ((*release)["state"].text() == "SUCCEEDED"
          || (*release)["hasEarlyJobs"].is_true()
          || (*release)["overtaken"].is_true()))
    return {};
  auto seen = settings.wait ? await_site(plan, project.cluster) : status{};
  // The scheduler judges by the same rules, so it is only a moment behind.
  if (seen)
    until = std::chrono::steady_clock::now()
            + (project.request.rolls_back() ? 5s : 0s);
  release = await_release(releases, outcome.release(), until);
  if (!release)
    return seen ? seen : release.error();
  if (!seen && (*release)["state"].text() == "SUCCEEDED")
    return {};
  return explain_failure(releases, *release, seen, settings.wait_timeout);
}

std::string outcome_view(const project_sender& project,
                         const Outcome& outcome) {
  return project.group
         + (project.settings.wait
              ? " is up\n"
              : " is applied; --wait follows it until it is up\n")
         + (outcome.has_release()
              ? "this is release " + std::to_string(outcome.release()) + "\n"
              : "");
}

} // namespace agora::compose
