// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/findings.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "runtime/base/recent_log.hpp"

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

  bool is_crash_looping(const Spec& spec) const {
    constexpr uint32_t least_streak = 3;
    constexpr timestamp recovered_after = 300'000;
    const auto& failure = service.failure;
    return failure.streak() >= least_streak && failure.config() == spec.config()
           && call.now() - std::max(failure.at(), failure.delayed_until())
                < recovered_after;
  }

  void examine_instances(const Spec& spec) const {
    auto wanted = service.agents ? call.view.plan_of(service).wanted
                                 : spec.app().instances();
    size_t available = 0;
    std::set<std::string> hosts;
    for (const auto& [id, which] : service.instances)
      if (which.is_available()) {
        ++available;
        hosts.insert(which.record.host());
      }
    auto count
      = fmt::format("{} of {} instances are available", available, wanted);
    // A deployment explains missing instances, but not an outage of what
    // worked.
    auto is_expected = call.table().lock_of(service) != nullptr
                       && (available > 0 || service.old_spec() == nullptr);
    if (wanted > 0 && is_crash_looping(spec))
      add(available == 0, "crash-loop",
          fmt::format("has failed {} times in a row, last {} ago on {}; {}",
                      service.failure.streak(), age_of(service.failure.at()),
                      service.failure.host(), count),
          fmt::format("{} Its output is in `agora app logs {} --stderr`.",
                      explanation(), service.id));
    else if (available < wanted && !is_expected)
      add(available == 0, "instances", count, explanation());
    if (wanted > 1 && available > 1 && hosts.size() == 1
        && !spec.app().daemon())
      add(false, "spread",
          fmt::format("all {} available instances run on {}", available,
                      *hosts.begin()),
          "With a second agent, give it a GROUP_BY or UNIQUE constraint on "
          "hostname.");
  }

  /// A canary that has its share waits on purpose, unless it was forgotten.
  void examine_canary() const {
    constexpr timestamp forgotten_after = 86'400'000;
    if (auto since = service.record.canary().shifted_at();
        call.now() - since >= forgotten_after)
      add(
        false, "deployment",
        "its canary has been at one step for " + age_of(since),
        fmt::format("Run `agora app promote {0}` or `agora app rollback {0}`.",
                    service.id));
  }

  void examine_deployment(const deployment& lock, timestamp progress,
                          timestamp stuck_after) const {
    if (service.has_canary() && service.record.canary().has_shifted_at())
      return examine_canary();
    if (call.now() - progress >= stuck_after)
      add(false, "deployment",
          fmt::format("deployment {} has made no progress for {}", lock.id,
                      age_of(progress)),
          explanation()
            + " Deploy a correction with --force, or roll it back.");
  }
};

/// When the deployment began, or last got an instance to work. A long rollout
/// that moves on is not stuck.
timestamp last_progress(const service_table& table, const deployment& lock) {
  auto last = lock.record.version();
  for (const auto& step : lock.steps)
    for (const auto& id : step) {
      const auto* service = table.find(id);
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

} // namespace

http_response diagnose_services(api_call& call) {
  uint32_t seconds = 600;
  if (auto text = call.parameter("stuckAfter"); !text.empty()) {
    const auto* end = text.data() + text.size();
    if (std::from_chars(text.data(), end, seconds)
        != std::from_chars_result{end, {}})
      return message_response(400,
                              "stuckAfter must be a whole number of seconds");
  }
  doctor::Diagnosis found;
  const auto& table = call.table();
  for (const auto& [id, service] : table.services)
    if (const auto* spec = table.effective_spec(service))
      service_examiner{call, service, found}.examine_instances(*spec);
  for (const auto& [name, lock] : table.deployments) {
    auto progress = last_progress(table, lock);
    for (const auto& id : lock.pending)
      if (const auto* service = table.find(id))
        service_examiner{call, *service, found}.examine_deployment(
          lock, progress, timestamp{seconds} * 1000);
  }
  doctor::rank_findings(found);
  return {200, {{"Content-Type", "application/json"}}, to_json_answer(found)};
}

http_response get_recent_log(api_call&) {
  return json_response(
    json_object{{"log", to_json_array(logfmt::recent_lines())}});
}

} // namespace agora::service
