// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/verdict_judge.hpp"

#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/deployment/crash_watch.hpp"
#include "runtime/contract/codes.hpp"

#include <algorithm>
#include <array>

namespace agora::service {

namespace {

/// A program may answer with errors while it warms up.
constexpr timestamp failed_requests_timeout = 10'000;

std::string sentence_of(const std::string& id, const kit::health& health) {
  using enum kit::health::state;
  auto verb = health.is == crashing     ? "crashes"
              : health.is == never_fits ? "never fits"
                                        : std::string{"is "} + health.name();
  return id + " " + verb + (health.reason.empty() ? "" : ": " + health.reason);
}

bool old_version_serves(const service_entry& service) {
  return std::ranges::any_of(service.instances, [&](const auto& entry) {
    return entry.second.is_proven()
           && entry.second.record.config() != service.target()->config();
  });
}

/// @param may_fail False while a rollback is to come, which is worth the wait.
verdict verdict_of_problem(const service_entry& service,
                           const answer_problem& problem, bool may_fail) {
  using enum answer_problem::degree;
  auto has_failed = may_fail && problem.how == final;
  auto text = service.id + " " + problem.text;
  if (has_failed)
    text
      += old_version_serves(service) ? ". The old version still serves." : "";
  return {has_failed ? verdict::state::failed : verdict::state::pending,
          problem.code, std::move(text),
          problem.how >= stuck || problem.code == codes::no_balancer};
}

void keep_worse(verdict& worst, verdict other) {
  if (std::pair{other.is, other.is_stuck} > std::pair{worst.is, worst.is_stuck})
    worst = std::move(other);
}

} // namespace

json_value verdict::as_json() const {
  constexpr std::array names{"SUCCEEDED", "PENDING", "FAILED"};
  json_value view = json_object{{"state", names.at(static_cast<size_t>(is))}};
  if (is == state::succeeded)
    return view;
  view.set("code", code).set("message", message);
  view.set("stuck", is == state::pending && is_stuck);
  if (!id.empty())
    view.set("id", id).set("health", health);
  return view;
}

verdict verdict_judge::decide(const service_entry& service,
                              const kit::health& health, timestamp since,
                              bool judges_page) {
  using enum verdict::state;
  using is = kit::health::state;
  auto said = sentence_of(service.id, health);
  const auto* lock = view_.context.table.blocker_of(service);
  if (health.is == is::halted)
    return {failed, codes::cancelled, said};
  if (health.is == is::crashing && service.failure.at() < since
      && health.code != codes::not_restarted)
    return {pending, codes::crashed_before, said};
  if (health.is == is::crashing && old_version_serves(service)
      && cause_of(service.failure).step() == v1::TaskCause::PULL)
    said += ". The old version still serves; correct the release, or roll it "
            "back.";
  // Many programs exit until their database is up. A scheduler waits instead.
  auto may_recover = lock != nullptr
                     && (!is_framework(service.last_spec().app())
                         || lock->record.has_deadline());
  if (health.is == is::crashing)
    return {!may_recover || health_.needs_change(service) ? failed : pending,
            codes::crashing, said, true};
  if (health_.needs_change(service))
    return {failed, codes::launch_refused, said};
  auto may_fail = !service.has_canary()
                  && (lock == nullptr || !lock->record.has_deadline());
  auto survey = health_.answers_of(service);
  const auto& answers = survey.worst;
  auto routes = routes_.problem_of(service);
  const auto& problem
    = !answers || (routes && routes->how > answers->how) ? routes : answers;
  if (problem && problem->how >= answer_problem::degree::stuck)
    return verdict_of_problem(service, *problem, may_fail);
  // The errors of the version that is being replaced are not this release's.
  if (health.code == codes::requests_fail && lock == nullptr)
    return {view_.context.now - since < failed_requests_timeout ? pending
                                                                : failed,
            health.code, said};
  if (problem)
    return verdict_of_problem(service, *problem, may_fail);
  if (survey.page && judges_page)
    return verdict_of_problem(service, *survey.page, may_fail);
  if (health.is == is::fine)
    return {};
  return {pending, health.code, said,
          health.is == is::never_fits || health.code == codes::quota_limit};
}

verdict verdict_judge::of_service(const service_entry& service,
                                  timestamp since) {
  auto health = health_.health_of(service);
  auto found = decide(service, health, since);
  found.id = service.id;
  found.health = health.as_json();
  return found;
}

verdict verdict_judge::of_project_app(const service_entry& service,
                                      timestamp since) {
  constexpr timestamp page_judged_for = 900'000;
  auto age = since - service.record.target().configured_at();
  return decide(service, health_.health_of(service), since,
                age < page_judged_for);
}

verdict verdict_judge::of_running(const deployment& which, timestamp since) {
  verdict worst;
  for (const auto& id : which.pending)
    if (const auto& service = *view_.context.table.find(id);
        service.target() != nullptr)
      keep_worse(worst, of_service(service, since));
  keep_worse(worst, {verdict::state::pending, "",
                     "deployment " + which.id + " is running"});
  return worst;
}

verdict verdict_judge::of_ended(const std::string& id,
                                const DeploymentRecord& record) {
  using enum verdict::state;
  if (record.outcome() != DeploymentRecord::SUCCEEDED)
    return {failed, codes::deployment_failed,
            "deployment " + id + " failed: " + record.reason()};
  if (record.has_ignored_part())
    return {failed, codes::ignored_key, record.ignored_part()};
  const auto& table = view_.context.table;
  std::set<std::string> ids{record.named_services().begin(),
                            record.named_services().end()};
  if (record.named_services_size() == named_services_limit)
    for (const auto& [member, service] : table.services)
      if (service.record.deployment() == id && service.target() != nullptr)
        ids.insert(member);
  verdict worst;
  std::string replaced;
  for (const auto& member : ids)
    if (const auto* target = table.target_of(member);
        target == nullptr || target->configured_at() > record.version())
      replaced = member;
    else
      keep_worse(worst, of_service(*table.find(member), record.version()));
  if (worst.is == succeeded && !replaced.empty())
    return {failed, codes::superseded,
            replaced + " was replaced or removed since"};
  return worst;
}

bool verdict_judge::has_failed(const service_entry& service) {
  if (service.target() == nullptr)
    return false;
  auto found = decide(service, health_.health_of(service), 0);
  // Within its grace period, a failing check looks like a slow start.
  auto is_unhealthy
    = std::ranges::any_of(service.instances, [&](const auto& entry) {
        const auto& one = entry.second;
        return one.record.config() == service.target()->config()
               && (one.healthy() == false
                   || (awaits_checks(one)
                       && view_.context.now - one.ready_at()
                            >= stuck_answer_after));
      });
  return found.is == verdict::state::failed || found.is_stuck || is_unhealthy;
}

} // namespace agora::service
