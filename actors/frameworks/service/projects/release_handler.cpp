// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/projects/release_handler.hpp"

#include "actors/frameworks/service/projects/bind_history.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/security/project_access.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp release_idle_pause = 1'000;

/// Balancers and jobs do not tell of their progress, so a release asks, ever
/// less often.
timestamp next_look(const ReleaseRecord& release, timestamp now) {
  constexpr timestamp shortest_pause = 20;
  return now
         + std::clamp((now - release.created_at()) / 50, shortest_pause,
                      release_idle_pause);
}

http_request job_site_request(const json_value& body) {
  return {"POST",
          "/agora/job-site?force=true",
          {{"Content-Type", "application/json"}},
          to_json(body),
          "release"};
}

std::string errors_in(const json_value& answer) {
  auto text = answer["message"].text();
  for (const auto& detail : answer["details"].items())
    for (const auto& error : detail["errors"].items())
      text += "; " + detail["path"].text() + ": " + error.text();
  return text;
}

std::string refusal_of_jobs(const json_value& answer) {
  return "its jobs were refused: " + errors_in(answer);
}

std::string stored_failure(const std::string& why) {
  constexpr size_t failure_bytes = 2'000;
  return valid_utf8(why.substr(0, failure_bytes));
}

} // namespace

void release_handler::resume() {
  for (const auto& [group, list] : table_.projects())
    if (is_open(*latest_release(list)))
      watches_[group];
}

uint32_t release_handler::next_number(const std::string& group) const {
  const auto* latest = latest_release(table_.of(group));
  return latest != nullptr ? latest->number() + 1 : 1;
}

void release_handler::announce(const event_kind& kind,
                               const ReleaseRecord& release) {
  auto number = std::to_string(release.number());
  context_.publish(kind, {{"appId", release.group()}}, "release " + number,
                   {{"release", number}, {"commit", release.commit()}});
}

void release_handler::adopt(ReleaseRecord release) {
  release.set_number(next_number(release.group()));
  release.set_state(ReleaseRecord::SUCCEEDED);
  release.set_created_at(context_.now);
  release.set_ended_at(context_.now);
  mark_early_jobs(release);
  table_.save(std::move(release));
}

uint32_t release_handler::begin(ReleaseRecord release) {
  auto group = release.group();
  take_apps(release, context_.table);
  mark_early_jobs(release);
  const auto* last = latest_release(table_.of(group));
  // An `up --wait` after an `up` must not fail the release that it waits for.
  auto is_repeat = last != nullptr && last->state() == ReleaseRecord::RUNNING
                   && has_same_apps(*last, release)
                   && has_same_jobs(*last, release);
  auto number = is_repeat ? last->number() : next_number(group);
  if (is_repeat && last->has_deadline() && !release.has_deadline())
    release.set_deadline(last->deadline());
  if (is_repeat && last->has_added())
    *release.mutable_added() = last->added();
  release.set_created_at(is_repeat ? last->created_at() : context_.now);
  if (!is_repeat && last != nullptr && is_open(*last))
    give_up(*last, "release " + std::to_string(number) + " has replaced it",
            failure_kind::overtaken);
  release.set_number(number);
  release.set_state(ReleaseRecord::RUNNING);
  release.set_has_early_jobs(job_request(release, "", true).is_null());
  std::set<std::string> locks;
  for (const auto& [id, service] :
       entries_below(context_.table.services, group))
    if (const auto* lock = context_.table.lock_of(service);
        lock != nullptr && (release.apps().contains(id) || !service.target()))
      locks.insert(lock->id);
  release.mutable_deployments()->Assign(locks.begin(), locks.end());
  if (!is_repeat)
    announce(events::release_started, release);
  table_.save(std::move(release));
  watches_[group] = {.is_asking = watches_[group].is_asking};
  return number;
}

/// Leaves only the plan's release.
void release_handler::deploy_plan(rollback_plan& plan, findings& found) {
  const auto* last = latest_release(table_.of(plan.release.group()));
  plan.change.release_bytes = plan.release.ByteSizeLong()
                              + (last != nullptr ? last->ByteSizeLong() : 0);
  deployments_.submit(std::move(plan.change), found);
  if (!found.errors.empty())
    return;
  for (auto& [id, rule] : plan.rules) {
    if (rule)
      context_.table.rules[id] = std::move(*rule);
    else
      context_.table.rules.erase(id);
    context_.table.save_rule(id);
    context_.changed.insert(id);
  }
}

uint32_t release_handler::roll_back(rollback_plan plan, findings& found) {
  uint32_t number = 0;
  context_.commits.atomically([&] {
    deploy_plan(plan, found);
    if (found.errors.empty())
      number = begin(std::move(plan.release));
  });
  return number;
}

ReleaseRecord release_handler::cancel(ReleaseRecord release,
                                      const std::string& why,
                                      rollback_plan plan, findings& found) {
  const auto group = release.group();
  context_.commits.atomically([&] {
    deploy_plan(plan, found);
    if (!found.errors.empty())
      return;
    release.set_was_cancelled(true);
    // A plan from before now would lack the apps that this removes.
    release.set_asked_at(context_.now);
    if (plan.release.has_restores())
      release.set_rolled_back_by(next_number(group));
    give_up(release, why, failure_kind::cancelled);
    release = *latest_release(table_.of(group));
    watches_[group] = {.is_asking = watches_[group].is_asking,
                       .waits_for = "the removal of its jobs"};
    if (plan.release.has_restores())
      begin(std::move(plan.release));
  });
  return release;
}

void release_handler::forget(const std::string& group) {
  table_.erase_project(group);
}

void release_handler::review(const std::string& id) {
  if (auto found = watches_.find(id.substr(0, id.find('/', 1)));
      found != watches_.end())
    found->second.next_at = 0;
}

void release_handler::run_if_due() {
  for (auto at = watches_.begin(); at != watches_.end();) {
    auto& own = at->second;
    const auto* release = latest_release(table_.of(at->first));
    if (!own.is_asking && (release == nullptr || !is_open(*release))) {
      at = watches_.erase(at);
      continue;
    }
    if (!own.is_asking && own.next_at <= context_.now) {
      own.next_at = context_.now + release_idle_pause;
      step(*release);
    }
    ++at;
  }
}

std::optional<timestamp> release_handler::next_deadline() const {
  std::optional<timestamp> next;
  for (const auto& [group, own] : watches_)
    if (auto at = std::max(own.next_at, context_.now);
        !own.is_asking && (!next || at < *next))
      next = at;
  return next;
}

bool release_handler::has_unsent_jobs() const {
  return std::ranges::any_of(watches_, [this](const auto& entry) {
    const auto* release = latest_release(table_.of(entry.first));
    return release != nullptr && is_open(*release) && !release->was_cancelled()
           && !release->has_early_jobs();
  });
}

std::string release_handler::explain(const std::string& group) const {
  auto found = watches_.find(group);
  return found != watches_.end() ? found->second.waits_for : "";
}

/// Any call that saves a release is the last use of `release`.
void release_handler::step(const ReleaseRecord& release) {
  if (release.removes_jobs())
    return remove_added_jobs(release);
  if (!release.has_early_jobs())
    return send_early_jobs(release);
  if (release.has_deadline() && context_.now >= release.deadline())
    return give_up(release,
                   "it was not up in time: " + explain(release.group()),
                   failure_kind::lasting);
  if (await_apps(release) && await_once_jobs(release))
    send_late_jobs(release);
}

void release_handler::send_early_jobs(const ReleaseRecord& release) {
  auto take = [this](ReleaseRecord own, int status, const json_value& answer) {
    if (status == 200) {
      own.set_has_early_jobs(true);
      return table_.save(std::move(own));
    }
    // Its apps would go ahead on the success of the jobs' old definitions.
    findings ignored;
    for (const auto& id : own.deployments())
      if (context_.table.deployments.contains(id))
        deployments_.roll_back(
          id, {codes::withdrawn, "the jobs of its release were refused"},
          ignored);
    give_up(std::move(own), refusal_of_jobs(answer), failure_kind::lasting);
  };
  ask(release,
      job_site_request(job_request(release, context_.table.scope.path, true)),
      take);
}

bool release_handler::await_apps(const ReleaseRecord& release) {
  const auto& table = context_.table;
  auto& own = watches_[release.group()];
  auto end_with = [&](const std::string& why, failure_kind kind) {
    give_up(release, why, kind);
    return false;
  };
  auto is_deploying = false;
  for (const auto& id : release.deployments()) {
    is_deploying |= table.deployments.contains(id);
    // A forced scale ends the deployment, but not the release.
    if (auto ended = table.ended_deployments.find(id);
        ended != table.ended_deployments.end()
        && ended->second.outcome() == DeploymentRecord::FAILED
        && ended->second.code() != codes::superseded)
      return end_with(ended->second.reason(),
                      ended->second.code() == codes::cancelled
                        ? failure_kind::overtaken
                        : failure_kind::lasting);
  }
  for (const auto& entry : release.apps())
    if (const auto* target = table.target_of(entry.first);
        target == nullptr || !is_same_config(entry.second, *target))
      return end_with(entry.first + " was replaced or removed meanwhile",
                      failure_kind::overtaken);
  std::string waits_for;
  for (const auto& entry : release.apps()) {
    const auto& service = *table.find(entry.first);
    is_deploying |= table.lock_of(service) != nullptr;
    auto found = judge(service, release.created_at());
    if (found.has_failed)
      return end_with(found.message, failure_kind::may_pass);
    if (!found.message.empty())
      waits_for = std::move(found.message);
  }
  if (waits_for.empty() && !is_deploying)
    return true;
  own.waits_for = waits_for.empty() ? "its deployment is running" : waits_for;
  if (!is_deploying)
    own.next_at = next_look(release, context_.now);
  return false;
}

bool release_handler::await_once_jobs(const ReleaseRecord& release) {
  auto& own = watches_[release.group()];
  auto next = std::ranges::find_if(release.jobs(), [&](const auto& entry) {
    return entry.second.once() && !entry.second.is_kept()
           && !own.succeeded_jobs.contains(entry.first);
  });
  if (release.has_restores() || next == release.jobs().end())
    return true;
  auto take = [this, id = next->first](const ReleaseRecord& asking, int status,
                                       const json_value& job) {
    auto& its = watches_[asking.group()];
    const auto& state = job["outcome"]["state"].text();
    its.waits_for = job["outcome"]["message"].text();
    if (status != 200)
      return give_up(asking, job["message"].text(), failure_kind::overtaken);
    if (state == "SUCCEEDED" || job["suspended"].is_true())
      its.succeeded_jobs.insert(id);
    else if (state == "FAILED" && !asking.may_recover())
      give_up(asking, std::string{its.waits_for}, failure_kind::may_pass);
    else
      its.next_at = next_look(asking, context_.now);
  };
  ask(release, {"GET", "/agora/jobs" + next->first, {}, {}, "release"}, take);
  // NOLINTNEXTLINE(*.NewDeleteLeaks): it misreads a captured std::function.
  return false;
}

void release_handler::send_late_jobs(const ReleaseRecord& release) {
  auto body = job_request(release, context_.table.scope.path, false);
  if (body.is_null())
    return succeed(release);
  ask(release, job_site_request(body),
      [this](const ReleaseRecord& own, int status, const json_value& answer) {
        if (status == 200)
          succeed(own);
        else if (status == 409 && own.has_restores())
          watches_[own.group()] = {.next_at = context_.now + release_idle_pause,
                                   .waits_for = answer["message"].text()};
        else
          give_up(own, refusal_of_jobs(answer), failure_kind::lasting);
      });
}

/// As a rollback does, it lets a running migration finish.
void release_handler::remove_added_jobs(const ReleaseRecord& release) {
  auto removes = watches_[release.group()].has_withdrawn_runs;
  auto take
    = [this, removes](ReleaseRecord own, int status, const json_value& answer) {
        auto& its = watches_[own.group()];
        its.has_withdrawn_runs = status == 200;
        if (status == 409) {
          its.next_at = context_.now + release_idle_pause;
          its.waits_for = answer["message"].text();
        }
        if (status == 409 || (status == 200 && !removes))
          return;
        if (status != 200)
          own.set_failure(stored_failure(
            own.failure() + ". Its jobs stay: " + errors_in(answer)));
        own.clear_removes_jobs();
        table_.save(std::move(own));
      };
  ask(release,
      job_site_request(
        withdrawal_request(release, context_.table.scope.path, removes)),
      take);
}

/// @param take Is called unless the release has ended or was cancelled
///        meanwhile, or the job scheduler is not available.
void release_handler::ask(const ReleaseRecord& release, http_request request,
                          answer_handler take) {
  request.principal = caller_of(release);
  watches_[release.group()].is_asking = true;
  auto done
    = [this, take = std::move(take), group = release.group(),
       number = release.number(), was_cancelled = release.was_cancelled(),
       began = release.created_at()](const http_response& response) {
        auto& own = watches_[group];
        own.is_asking = false;
        own.next_at = 0;
        const auto* latest = latest_release(table_.of(group));
        if (latest == nullptr || latest->number() != number
            || latest->created_at() != began || !is_open(*latest)
            || latest->was_cancelled() != was_cancelled)
          return;
        auto parsed = parse_json(response.body);
        auto body = parsed ? std::move(*parsed) : json_value{};
        if (response.status < 500)
          return take(*latest, response.status, body);
        own.waits_for = "the job scheduler: " + body["message"].text();
        own.next_at = context_.now + release_idle_pause;
      };
  // Jobs must not change for a release that a failover could lose.
  context_.commits.reply([this, request = std::move(request), done] {
    calls_.push_back({request, done});
  });
}

void release_handler::succeed(ReleaseRecord release) {
  // This comes last, so that all else of a rollback has returned.
  if (auto why = failure_of_binds(release, context_.table); !why.empty())
    return give_up(std::move(release), why, failure_kind::lasting);
  // Only now do the apps have the digests of their images.
  for (auto& entry : *release.mutable_apps())
    if (const auto* target = context_.table.target_of(entry.first);
        target != nullptr && is_same_config(entry.second, *target))
      entry.second = *target;
  release.set_state(ReleaseRecord::SUCCEEDED);
  release.set_ended_at(context_.now);
  release.clear_failure();
  release.clear_may_recover();
  release.clear_added();
  announce(events::release_succeeded, release);
  table_.save(std::move(release));
}

void release_handler::give_up(ReleaseRecord release, const std::string& why,
                              failure_kind kind) {
  const auto& list = table_.of(release.group());
  auto rolls_back = release.has_deadline() && kind != failure_kind::overtaken
                    && kind != failure_kind::cancelled
                    && last_success(list) != nullptr;
  auto may_recover = kind == failure_kind::may_pass && !rolls_back;
  if (may_recover && release.may_recover())
    return;
  if (release.state() == ReleaseRecord::RUNNING) {
    release.set_ended_at(context_.now);
    release.set_failure(stored_failure(why));
    announce(events::release_failed, release);
  }
  release.set_state(ReleaseRecord::FAILED);
  release.set_may_recover(may_recover);
  release.set_was_overtaken(kind == failure_kind::overtaken);
  release.set_removes_jobs(kind == failure_kind::cancelled
                           && !release.added().jobs().empty());
  release.clear_deadline();
  // One transaction, or a failover could lose the rollback.
  context_.commits.atomically([&] {
    table_.save(release);
    if (!rolls_back)
      return;
    findings found;
    auto plan = plan_rollback(*last_success(list), list, context_.table, found);
    plan.release.set_author(release.author());
    plan.release.set_source(last_success(list)->source());
    plan.release.set_asked_at(release.asked_at());
    if (release.has_caller() && !plan.release.has_caller())
      plan.release.set_caller(release.caller());
    if (auto denied = check_rights(plan, agora::project_of(caller_of(release))))
      found.require(false, "/", text_of(denied));
    if (auto number = roll_back(std::move(plan), found); number != 0)
      release.set_rolled_back_by(number);
    else
      release.set_failure(release.failure() + ". It cannot be rolled back: "
                          + found.errors.front().text);
    table_.save(release);
  });
}

} // namespace agora::service
