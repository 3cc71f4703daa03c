// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/findings.hpp"
#include "actors/frameworks/service/api/health_judge.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/release_views.hpp"
#include "actors/frameworks/service/api/routes/owner_routes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/state/primary_role.hpp"
#include "runtime/base/recent_log.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/workers/runtime_report.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <charconv>

namespace agora::service {

namespace {

using doctor::Finding;

/// Checks one app or pod for `agora doctor`.
struct service_examiner {
  const api_call& call;
  const service_entry& service;
  health_judge& judge;
  doctor::Diagnosis& out;

  void add(bool is_critical, const char* check, const std::string& problem,
           const std::string& remedy) const {
    doctor::add_finding(
      out, is_critical ? Finding::CRITICAL : Finding::WARNING, check,
      (service.is_pod() ? "pod " : "app ") + service.id, problem, remedy);
  }

  std::string age_of(timestamp then) const {
    return doctor::rough_duration(std::chrono::milliseconds{call.now() - then});
  }

  std::string explanation() const {
    return "`agora explain app " + service.id + "` says why.";
  }

  /// A health's reason may quote a task, which a finding must not.
  void examine_health() const {
    using enum kit::health::state;
    auto health = judge.health_of(service);
    auto counts = judge.counts_of(service);
    // A deployment explains missing instances, but not an outage of what
    // worked.
    auto is_expected
      = call.table().lock_of(service) != nullptr
        && (counts.available > 0 || service.old_spec() == nullptr);
    if (health.is == crashing)
      add(counts.available == 0, "crash-loop",
          fmt::format("is crashing: {} {}, the last {} ago on {}; {}",
                      health.restarts,
                      health.restarts == 1 ? "restart" : "restarts",
                      age_of(service.failure.at()), service.failure.host(),
                      counts.text()),
          // A launch that the master refuses has no output.
          service.failure.state() == v1::TASK_ERROR
            ? explanation()
            : fmt::format("{} Its output is in `agora logs {} --previous`.",
                          explanation(), service.id));
    else if (health.is == failing && !health.code.empty())
      add(true, "answers", "is failing: " + health.reason, explanation());
    else if (health.is == waiting && health.code == codes::not_answering)
      add(false, "answers", health.reason, explanation());
    else if (health.code == codes::no_balancer)
      add(false, "balancers", health.reason, "See `agora endpoints`.");
    else if (health.is == never_fits
             || (counts.available < counts.wanted && !is_expected))
      add(counts.available == 0, "instances",
          fmt::format("{} ({})", counts.text(), health.name()), explanation());
    if (health.is == halted)
      add(false, "deployment", "is halted: " + health.reason, explanation());
  }

  void examine_spread(const Spec& spec) const {
    size_t available = 0;
    std::set<std::string> hosts;
    for (const auto& [id, which] : service.instances)
      if (which.is_available()) {
        ++available;
        hosts.insert(which.record.host());
      }
    if (spec.app().instances() > 1 && available > 1 && hosts.size() == 1
        && !spec.app().daemon())
      add(false, "spread",
          fmt::format("all {} available instances run on {}", available,
                      *hosts.begin()),
          "With a second agent, give it a GROUP_BY or UNIQUE constraint on "
          "hostname.");
  }

  void examine_primary() const {
    auto claimants = claimants_of(service);
    // A first deployment explains a missing primary, but not two.
    auto is_expected = claimants.empty() && service.old_spec() == nullptr
                       && call.table().lock_of(service) != nullptr;
    if (auto problem = primary_problem(service);
        !problem.empty() && !is_expected)
      add(true, "primary", problem, explanation());
    else if (claimants.size() == 1 && is_silent(*claimants[0]))
      add(false, "primary",
          "its primary, " + instance_text(*claimants[0])
            + ", is silent, and no other instance has taken over",
          explanation());
  }

  void examine_data() const {
    if (auto problem = call.view.unkept.readings().problem_of(service);
        !problem.empty())
      add(false, "image-volume", problem, unkept_table::remedy);
  }

  void examine_deployment() const {
    auto late = judge.overdue_reason(service);
    if (late.empty())
      return;
    add(false, "deployment", "is overdue: " + late,
        service.has_canary() && service.record.canary().has_shifted_at()
          ? fmt::format(
            "Run `agora app promote {0}` or `agora app rollback {0}`.",
            service.id)
          : explanation()
              + " Deploy a correction with --force, or roll it back.");
  }
};

/// Its apps may all be fine, on a version that nobody has meant to keep.
void examine_releases(const api_call& call, doctor::Diagnosis& out) {
  for (const auto& [group, list] : call.view.releases.table().projects())
    if (const auto* failed = standing_failure(call.view, group);
        failed != nullptr && !failed->was_overtaken()
        && project_of(call).contains_group(group))
      doctor::add_finding(
        out, Finding::WARNING, "release", "project " + group,
        fmt::format("its release {} has failed", failed->number()),
        fmt::format("`agora project releases {} {}` says why, and what runs. "
                    "Run `agora up` again, or roll it back.",
                    group.substr(1), failed->number()));
}

/// The masters do not know the balancers, so their releases are checked here.
void examine_balancer_versions(const api_call& call, doctor::Diagnosis& out) {
  // Each tenant would repeat its root's findings.
  if (!call.table().scope.path.empty())
    return;
  const program_build own{own_software()};
  for (const auto& [name, one] : call.table().balancers)
    if (const program_build build{one.software};
        call.view.balancers.is_connected(one) && build.is_older_than(own))
      doctor::add_finding(
        out, Finding::WARNING, "versions", "balancer " + name,
        fmt::format("runs {}, not {}", build.text(), own.text()),
        "Install the new release on its machine.");
}

void examine_forwarding(const api_call& call, doctor::Diagnosis& out) {
  if (!call.table().scope.path.empty())
    return;
  for (const auto& [name, one] : call.table().balancers)
    if (call.view.balancers.is_connected(one)
        && std::ranges::any_of(one.outputs, [](const auto& output) {
             return output.has_is_strict() && !output.is_strict();
           }))
      doctor::add_finding(
        out, Finding::NOTE, "forwarding", "balancer " + name,
        "lets clients choose the address that apps see, by X-Forwarded-For",
        "Remove `strict-forwarding = false` from its discovery, and set "
        "`trusted-proxies` if a CDN or another proxy is in front.");
}

} // namespace

http_response diagnose_services(api_call& call) {
  uint32_t seconds = health_judge::default_stuck_after / 1000;
  if (auto text = call.parameter("stuckAfter"); !text.empty()) {
    const auto* end = text.data() + text.size();
    if (std::from_chars(text.data(), end, seconds)
        != std::from_chars_result{end, {}})
      return message_response(400,
                              "stuckAfter must be a whole number of seconds");
  }
  doctor::Diagnosis found;
  const auto& table = call.table();
  health_judge judge{call.view, timestamp{seconds} * 1000};
  for (const auto& [id, service] : visible_services(call)) {
    const service_examiner examiner{call, service, judge, found};
    if (const auto* spec = table.effective_spec(service)) {
      examiner.examine_health();
      examiner.examine_spread(*spec);
      examiner.examine_primary();
      examiner.examine_data();
    }
    examiner.examine_deployment();
    examine_owner(call, service, found);
  }
  examine_releases(call, found);
  if (!project_of(call)) {
    examine_balancer_versions(call, found);
    examine_forwarding(call, found);
    doctor::add_stuck_actors(found, "scheduler", runtime_report().actors());
  }
  doctor::rank_findings(found);
  return {200, {{"Content-Type", "application/json"}}, to_json_answer(found)};
}

http_response get_recent_log(api_call&) {
  return json_response(
    json_object{{"log", to_json_array(logfmt::recent_lines())}});
}

} // namespace agora::service
