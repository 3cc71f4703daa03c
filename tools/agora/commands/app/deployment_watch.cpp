// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/app/deployment_watch.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/await_condition.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/older_wording.hpp"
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

/// Explains a service that is not fine, and says so in one sentence.
std::string explain_health(services_client& api, const tool_settings& tool,
                           const json_value& service) {
  const auto& id = service["id"].text();
  return health_sentence(id, service["health"],
                         print_explanation(api, tool, id));
}

/// The entry of /agora/health; null if the scheduler has none.
json_value health_entry(services_client& api, const std::string& id) {
  auto listed = id.empty() ? result<json_value>{json_value{}}
                           : api.get("/agora/health" + id);
  return listed && !(*listed)["services"].items().empty()
           ? (*listed)["services"].items().front()
           : json_value{};
}

/// Tells a crash from an earlier one, whose cause the user may have removed, as
/// by setting a secret.
class crash_confirmer {
public:
  explicit crash_confirmer(services_client& api) : api_(api) {
    // nop
  }

  /// Whether the service crashes, and has failed since it was first seen, or
  /// needs a change for another reason.
  bool confirms(const json_value& service) {
    const auto& id = service["id"].text();
    auto restarts = service["health"]["restarts"].number();
    auto is_crashing = service["health"]["state"].text() == "crashing";
    auto [first, is_new] = restarts_.try_emplace(id, restarts);
    // Its next attempt may be minutes away. If this fails, it still comes.
    if (is_new && is_crashing)
      static_cast<void>(api_.ask("DELETE", "/v2/queue" + id + "/delay"));
    return is_crashing ? restarts > first->second
                       : service["needsChange"].is_true();
  }

private:
  services_client& api_;
  std::map<std::string, double> restarts_;
};

/// Tells the user what a running deployment does, and what holds it up.
struct deployment_reporter {
  services_client& api;
  const tool_settings& tool;
  crash_confirmer crashes{api};
  progress_printer progress = {};
  std::set<std::string> told = {};
  std::string canaries = {};
  wait_deadline next_look = std::chrono::steady_clock::now() + 500ms;

  /// A crash loop would otherwise look like a slow start until the timeout.
  status check_obstacle(const json_value& deployment) {
    const auto& failing = deployment["failing"].text();
    if (!is_past(next_look))
      return {};
    next_look = std::chrono::steady_clock::now() + 500ms;
    auto id = failing.empty() ? deployment["waitingFor"].text() : failing;
    auto service = health_entry(api, id);
    auto has_failed = crashes.confirms(service);
    if (has_failed && service["needsChange"].is_true()) {
      progress.clear();
      return fail(errc::conflict, explain_health(api, tool, service));
    }
    const auto& state = service["health"]["state"].text();
    auto is_stuck = has_failed || state == "never fits"
                    || older_wording::means(codes::quota_limit,
                                            service["health"]["reason"].text(),
                                            service["health"]["code"].text());
    if (is_stuck && told.insert(id + " " + state).second) {
      progress.clear();
      told.insert(id);
      std::fprintf(stderr, "%s. Waiting in case that ends.\n",
                   printable(explain_health(api, tool, service)).c_str());
    } else if (!failing.empty() && told.insert(id).second) {
      progress.clear();
      print_explanation(api, tool, id);
    }
    return {};
  }

  void show(const json_value& deployment) {
    if (auto text = canaries_view(deployment); text != canaries) {
      canaries = std::move(text);
      progress.clear();
      std::fputs(canaries.c_str(), stderr);
    }
    progress.show(progress_view(deployment));
  }
};

status timeout_of(services_client& api, const tool_settings& tool,
                  const json_value& deployment) {
  auto text = "deployment " + deployment["id"].text()
              + " is still running after --wait-timeout";
  const auto& id = deployment["waitingFor"].text();
  auto health = health_entry(api, id)["health"];
  auto why = id.empty() ? json_value{} : print_explanation(api, tool, id);
  if (!health.is_null())
    text += ": " + health_sentence(id, health, why);
  return fail(errc::timeout, text);
}

/// Judges the answers of /agora/health, one after the other.
struct health_watcher {
  services_client& api;
  const tool_settings& tool;
  const std::set<std::string>& ids;
  crash_confirmer crashes{api};
  /// The `configuredAt` of the watched services when they were first seen.
  std::map<std::string, std::string> first = {};
  /// One of the last answer that is not fine; null if all are.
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
    const auto& state = service["health"]["state"].text();
    if (state == "halted" || crashes.confirms(service))
      return fail(errc::conflict, explain_health(api, tool, service));
    if (state != "fine")
      pending = service;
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
  deployment_reporter reporter{api, tool};
  for (auto pause = 10ms;; pause = std::min(pause * 3 / 2, 200ms)) {
    auto seen = api.get("/agora/deployments/" + id);
    if (!seen
        && (code_of(seen.error()) != errc::unreachable || is_past(deadline)))
      return seen.error();
    if (seen)
      last = std::move(*seen);
    if (seen && (last["state"].text() != "RUNNING" || is_past(deadline)))
      break;
    if (!seen)
      reporter.progress.show("waiting for the service framework");
    else if (auto failed = reporter.check_obstacle(last))
      return failed;
    else
      reporter.show(last);
    std::this_thread::sleep_for(pause);
  }
  reporter.progress.clear();
  if (last["state"].text() == "RUNNING")
    return timeout_of(api, tool, last);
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
  for (auto pause = 10ms;; pause = std::min(pause * 3 / 2, 200ms)) {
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
  health_watcher watcher{api, tool, ids};
  progress_printer progress;
  // A large answer keeps the scheduler busy, so it is asked for less often.
  for (auto pause = 100ms;; std::this_thread::sleep_for(pause)) {
    progress.clear();
    auto seen = api.get(route);
    // An older scheduler does not know health, so its deployment must do.
    if (!seen && older_wording::means(codes::unknown_request, seen.error()))
      return {};
    if (!seen && code_of(seen.error()) == errc::not_found)
      return fail(errc::conflict, *ids.begin() + " was removed meanwhile");
    if (!seen
        && (code_of(seen.error()) != errc::unreachable || is_past(deadline)))
      return seen.error();
    if (!seen)
      continue;
    pause
      = 100ms + 1ms * static_cast<int>((*seen)["services"].items().size() / 10);
    if (auto failed = watcher.check_answer(*seen))
      return failed;
    if (watcher.pending.is_null() && watcher.awaits_warnings
        && !is_past(deadline))
      continue;
    if (watcher.pending.is_null())
      break;
    if (is_past(deadline))
      return fail(errc::timeout,
                  "after --wait-timeout, "
                    + explain_health(api, tool, watcher.pending));
    progress.show(printable(health_sentence(watcher.pending["id"].text(),
                                            watcher.pending["health"])));
  }
  for (const auto& text : watcher.warnings)
    std::fprintf(stderr, "agora: warning: %s\n",
                 printable(text.text()).c_str());
  return {};
}

} // namespace agora
