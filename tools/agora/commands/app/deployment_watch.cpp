// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/app/deployment_watch.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/await_condition.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/commands/inspect_commands.hpp"
#include "tools/agora/output/progress_printer.hpp"
#include "tools/agora/output/work/health_views.hpp"
#include "tools/agora/output/work/release_views.hpp"
#include "tools/agora/output/work/service_views.hpp"

#include <algorithm>
#include <cstdio>
#include <thread>

namespace agora {

namespace {

using namespace std::chrono_literals;

bool is_past(wait_deadline deadline) {
  return std::chrono::steady_clock::now() >= deadline;
}

/// The next pause of a poll. It adds about a tenth to the time of a wait.
std::chrono::milliseconds longer(std::chrono::milliseconds pause,
                                 std::chrono::milliseconds longest) {
  return std::min(pause * 11 / 10, longest);
}

/// Gives the balancers a moment to route what a deployment has started.
void await_balancers(services_client& api, const json_value& ended) {
  auto wanted = ended["catalogSequence"].number();
  if (ended["appliedSequence"].number() < wanted)
    await_condition(5s, [&] {
      auto seen = api.get("/agora/deployments/" + ended["id"].text());
      return !seen || (*seen)["appliedSequence"].number() >= wanted;
    });
}

/// Prints a service's explanation, and returns it. It is null without one.
json_value print_explanation(services_client& api, const tool_settings& tool,
                             const std::string& id) {
  auto why = explanation_of(api, tool, id);
  if (!why)
    return {};
  std::fputs(explanation_view(*why, {}).c_str(), stderr);
  return std::move(*why);
}

/// The scheduler's sentence. Only the tool can add a crash's last output.
std::string sentence_of(const json_value& verdict,
                        const json_value& explanation = {}) {
  if (verdict["code"].text() != codes::crashing)
    return verdict["message"].text();
  return health_sentence(verdict["id"].text(), verdict["health"], explanation);
}

/// Tells the user of the verdicts that one wait sees.
struct verdict_printer {
  services_client& api;
  const tool_settings& tool;
  progress_printer progress = {};
  /// What was done once already: an id, or an id and a code.
  std::set<std::string> told = {};

  /// Prints the explanation of its service, and returns its sentence.
  std::string explain(const json_value& verdict) {
    const auto& id = verdict["id"].text();
    progress.clear();
    told.insert(id);
    return sentence_of(verdict, print_explanation(api, tool, id));
  }

  /// @returns errc::conflict if it has failed.
  status take(const json_value& verdict) {
    const auto& id = verdict["id"].text();
    const auto& code = verdict["code"].text();
    if (verdict["state"].text() == "FAILED")
      return fail(errc::conflict, explain(verdict));
    // Its next attempt may be minutes away. If this fails, it still comes.
    if (code == codes::crashed_before && told.insert(id + " " + code).second)
      static_cast<void>(api.ask("DELETE", "/v2/queue" + id + "/delay"));
    if (verdict["stuck"].is_true() && told.insert(id + " " + code).second)
      std::fprintf(stderr, "%s. Waiting in case that ends.\n",
                   printable(explain(verdict)).c_str());
    return {};
  }
};

/// Tells the user what a running deployment does, and what holds it up.
struct deployment_reporter {
  verdict_printer verdicts;
  std::string canaries = {};
  wait_deadline next_look = std::chrono::steady_clock::now() + 500ms;

  /// A crash loop would otherwise look like a slow start until the timeout.
  status check_obstacle(const json_value& deployment) {
    if (!is_past(next_look))
      return {};
    next_look = std::chrono::steady_clock::now() + 500ms;
    if (auto failed = verdicts.take(deployment["verdict"]))
      return failed;
    if (const auto& id = deployment["failing"].text();
        !id.empty() && verdicts.told.insert(id).second) {
      verdicts.progress.clear();
      print_explanation(verdicts.api, verdicts.tool, id);
    }
    return {};
  }

  void show(const json_value& deployment) {
    if (auto text = canaries_view(deployment); text != canaries) {
      canaries = std::move(text);
      verdicts.progress.clear();
      std::fputs(canaries.c_str(), stderr);
    }
    verdicts.progress.show(progress_view(deployment));
  }

  status timeout_of(const json_value& deployment) {
    const auto& verdict = deployment["verdict"];
    return fail(errc::timeout, "deployment " + deployment["id"].text()
                                 + " is still running after --wait-timeout"
                                 + (verdict["id"].text().empty()
                                      ? ""
                                      : ": " + verdicts.explain(verdict)));
  }
};

/// Reads the answers of /agora/health, one after the other.
struct health_watcher {
  verdict_printer verdicts;
  const std::set<std::string>& ids;
  /// The `configuredAt` of the watched services when they were first seen.
  std::map<std::string, std::string> first = {};
  /// A verdict of the last answer that is pending; null if none is.
  json_value pending = {};
  json_array warnings = {};
  /// The scheduler may have more warnings in a moment.
  bool awaits_warnings = false;

  [[nodiscard]] bool is_watched(std::string id) const {
    while (!ids.contains(id) && id != "/")
      id = service::parent_of(id);
    return ids.contains(id);
  }

  status check_service(const json_value& service) {
    const auto& id = service["id"].text();
    const auto& version = service["configuredAt"].text();
    if (first.try_emplace(id, version).first->second != version)
      return fail(errc::conflict,
                  id + " was replaced by another version meanwhile");
    const auto& verdict = service["verdict"];
    if (auto failed = verdicts.take(verdict))
      return failed;
    if (verdict["state"].text() == "PENDING")
      pending = verdict;
    for (const auto& text : service["warnings"].items())
      warnings.emplace_back(id + ": " + text.text());
    return {};
  }

  status check_answer(const json_value& answer) {
    pending = {};
    warnings.clear();
    awaits_warnings = false;
    for (const auto& id : answer["warningsPending"].items())
      awaits_warnings |= is_watched(id.text());
    auto missing = ids;
    for (const auto& entry : first)
      missing.insert(entry.first);
    for (const auto& group : answer["groups"].items())
      missing.erase(group.text());
    for (const auto& service : answer["services"].items()) {
      missing.erase(service["id"].text());
      if (is_watched(service["id"].text()))
        if (auto failed = check_service(service))
          return failed;
    }
    return missing.empty() ? status{}
                           : fail(errc::conflict,
                                  *missing.begin() + " was removed meanwhile");
  }
};

/// Prints the end of what the task of a failed job has written.
void print_job_output(const tool_settings& tool, const json_value& outcome) {
  constexpr int64_t tail_bytes = 16'384;
  const auto& task = outcome["task"].text();
  if (task.empty())
    return;
  for (const auto* file : {"stdout", "stderr"}) {
    auto tail = read_tail(tool, task, file, tail_bytes);
    if (!tail || tail->empty())
      continue;
    std::fprintf(stderr, "The end of %s of %s:\n", file,
                 printable(task).c_str());
    for (const auto& line : split_words(valid_utf8(*tail), "\r\n"))
      std::fprintf(stderr, "  %s\n", printable(line).c_str());
  }
}

} // namespace

status follow_deployment(services_client& api, const tool_settings& tool,
                         const std::string& id, wait_deadline deadline,
                         json_value& last) {
  deployment_reporter reporter{{api, tool}};
  auto route = "/agora/deployments/" + id;
  std::string since;
  for (auto pause = 10ms;; pause = longer(pause, 200ms)) {
    auto seen = api.get(route + since);
    if (!seen
        && (code_of(seen.error()) != errc::unreachable || is_past(deadline)))
      return seen.error();
    if (seen)
      last = std::move(*seen);
    if (since.empty() && !last["at"].is_null())
      since = "?since=" + percent_encode(last["at"].text());
    if (seen && (last["state"].text() != "RUNNING" || is_past(deadline)))
      break;
    if (!seen)
      reporter.verdicts.progress.show("waiting for the service framework");
    else if (auto failed = reporter.check_obstacle(last))
      return failed;
    else
      reporter.show(last);
    std::this_thread::sleep_for(pause);
  }
  reporter.verdicts.progress.clear();
  if (last["state"].text() == "RUNNING")
    return reporter.timeout_of(last);
  if (const auto& job = last["failedJob"]; !job.is_null()) {
    print_job_output(tool, job);
    std::fprintf(stderr, "%s\n", printable(job["message"].text()).c_str());
  }
  await_balancers(api, last);
  return last["state"].text() == "SUCCEEDED"
           ? status{}
           : fail(errc::conflict,
                  "deployment " + id + " failed: " + last["reason"].text());
}

status await_job(services_client& api, const tool_settings& tool,
                 const std::string& id, wait_deadline deadline) {
  progress_printer progress;
  for (auto pause = 10ms;; pause = longer(pause, 200ms)) {
    auto seen = api.get("/agora/jobs" + id);
    if (!seen
        && (code_of(seen.error()) != errc::unreachable || is_past(deadline)))
      return seen.error();
    auto job = seen ? std::move(*seen) : json_value{};
    const auto& outcome = job["outcome"];
    const auto& message = outcome["message"].text();
    if (outcome["state"].text() == "SUCCEEDED" || job["suspended"].is_true())
      return {};
    if (outcome["state"].text() == "FAILED") {
      progress.clear();
      print_job_output(tool, outcome);
      return fail(errc::conflict, message);
    }
    if (is_past(deadline))
      return fail(errc::timeout, "after --wait-timeout, " + message);
    progress.show(printable(message));
    std::this_thread::sleep_for(pause);
  }
}

status await_health(services_client& api, const tool_settings& tool,
                    const std::set<std::string>& ids, wait_deadline deadline) {
  if (ids.empty())
    return {};
  auto top = *ids.begin();
  while (top != "/" && std::ranges::any_of(ids, [&](const std::string& id) {
           return id != top && !id.starts_with(top + "/");
         }))
    top = service::parent_of(top);
  auto route = "/agora/health" + percent_encode(top);
  health_watcher watcher{{api, tool}, ids};
  auto& progress = watcher.verdicts.progress;
  std::string since;
  // A large answer keeps the scheduler busy, so it is asked for less often.
  for (auto pause = 10ms;; std::this_thread::sleep_for(pause)) {
    progress.clear();
    auto seen = api.get(route + since);
    if (!seen && code_of(seen.error()) == errc::not_found)
      return fail(errc::conflict, *ids.begin() + " was removed meanwhile");
    if (!seen
        && (code_of(seen.error()) != errc::unreachable || is_past(deadline)))
      return seen.error();
    pause = longer(pause, 100ms);
    if (!seen)
      continue;
    pause += 1ms * static_cast<int>((*seen)["services"].items().size() / 10);
    if (since.empty())
      since = "?since=" + percent_encode((*seen)["at"].text());
    if (auto failed = watcher.check_answer(*seen))
      return failed;
    if (watcher.pending.is_null() && watcher.awaits_warnings
        && !is_past(deadline))
      continue;
    if (watcher.pending.is_null())
      break;
    if (is_past(deadline))
      return fail(errc::timeout, "after --wait-timeout, "
                                   + watcher.verdicts.explain(watcher.pending));
    progress.show(printable(sentence_of(watcher.pending)));
  }
  for (const auto& text : watcher.warnings)
    std::fprintf(stderr, "agora: warning: %s\n",
                 printable(text.text()).c_str());
  return {};
}

} // namespace agora
