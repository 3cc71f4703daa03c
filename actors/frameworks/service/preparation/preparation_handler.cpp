// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/preparation/preparation_handler.hpp"

#include "actors/frameworks/service/deployment/rollout_planner.hpp"
#include "actors/frameworks/service/preparation/backup_planner.hpp"
#include "actors/frameworks/service/preparation/step_task.hpp"
#include "actors/frameworks/service/state/restart_rules.hpp"

#include <google/protobuf/util/message_differencer.h>

namespace agora::service {

namespace {

constexpr timestamp link_retry_pause = 1'000;

std::string step_key_of(const service_entry& service) {
  const auto& at = service.target()->preparation();
  return std::to_string(at.release()) + "." + std::to_string(at.step());
}

bool is_step_due(const service_table& table, const service_entry& service) {
  return table.lock_of(service)->record.step() >= service.record.step();
}

/// What keeps an app, or the apps of a group, from being deployed and
/// available. Empty for nothing.
std::string app_wait(const service_context& context, const std::string& id) {
  const auto& table = context.table;
  auto is_ready = [&](const service_entry& service) {
    if (service.record.has_asleep_since())
      return true;
    auto goal = goal_of(table, service, context.now);
    auto plan = plan_service(goal, service, context.now);
    return goal.target() != nullptr && table.blocker_of(service) == nullptr
           && plan.available >= plan.wanted;
  };
  if (const auto* service = table.find(id))
    return is_ready(*service) ? "" : "waits for app " + id;
  for (const auto& [member, service] : entries_below(table.services, id))
    if (!is_ready(service))
      return "waits for app " + member;
  return {};
}

/// Another deployment, which the steps of this one do not order, may still work
/// on a dependency.
std::string command_wait(const service_context& context, const App& app) {
  for (const auto& id : app.dependencies())
    if (auto wait = app_wait(context, id); !wait.empty())
      return wait;
  return blocks_launch(list_addresses(context.table, app))
           ? "waits for its addresses"
           : "";
}

std::string run_wait(const service_context& context,
                     const LinkAnswer::Run& run) {
  for (const auto& id : run.apps()) {
    if (context.table.find(id) == nullptr && !context.table.groups.contains(id))
      return "waits for app " + id + ", which does not exist";
    if (std::ranges::count(run.started_apps(), id) > 0
        && has_started(context.table, id))
      continue;
    if (auto wait = app_wait(context, id); !wait.empty())
      return wait;
  }
  return {};
}

} // namespace

void preparation_handler::review(const service_entry& service) {
  has_news_ = true;
  if (is_unprepared(service.record.target()))
    waiting_.insert(service.id);
}

void preparation_handler::review_backups(const std::string& id) {
  std::string jobs;
  if (const auto* service = context_.table.find(id)) {
    number_reservations(context_.table, *service);
    jobs = plan_backups(context_, *service).SerializeAsString();
  }
  if (jobs.empty() ? backups_.erase(id) > 0
                   : std::exchange(backups_[id], jobs) != jobs)
    ask_at_ = context_.now;
}

service_entry* preparation_handler::find_waiting(const std::string& id) const {
  auto* service = context_.table.find(id);
  return service != nullptr && is_unprepared(service->record.target())
             && context_.table.lock_of(*service) != nullptr
           ? service
           : nullptr;
}

const JobOutcome*
preparation_handler::outcome_for(const service_entry& service) const {
  auto found = steps_.find(service.id);
  return found != steps_.end() && found->second.has_outcome()
             && found->second.key() == step_key_of(service)
           ? &found->second.outcome()
           : nullptr;
}

LinkRequest preparation_handler::make_request() const {
  const auto& table = context_.table;
  LinkRequest request;
  for (const auto& id : waiting_) {
    const auto& service = *table.find(id);
    const auto& spec = *service.target();
    auto& step = *request.add_steps();
    step.set_app(id);
    step.set_key(step_key_of(service));
    step.set_is_due(is_step_due(table, service));
    if (spec.preparation().step() == 0)
      *step.mutable_after_jobs() = spec.app().after_jobs();
    else if (step.is_due() && outcome_for(service) == nullptr
             && command_wait(context_, spec.app()).empty())
      *step.mutable_task()
        = task_of_step(table.scope, spec, list_addresses(table, spec.app()));
  }
  for (const auto& run : runs_) {
    auto& news = *request.add_runs();
    news.set_id(run.id());
    news.set_version(run.version());
    news.set_obstacle(run_wait(context_, run));
  }
  return request;
}

void preparation_handler::ask_if_due() {
  if (is_asking_ || (ask_at_ ? context_.now < *ask_at_ : !has_news_))
    return;
  has_news_ = false;
  std::erase_if(waiting_, [this](const std::string& id) {
    return find_waiting(id) == nullptr;
  });
  auto request = make_request();
  // A new deployment may have taken over a step, and needs its order too.
  if (ordered_at_ != context_.table.newest_version && !waiting_.empty())
    ask_at_ = context_.now;
  if (!ask_at_
      && (request.ByteSizeLong() + request_.ByteSizeLong() == 0
          || google::protobuf::util::MessageDifferencer::Equals(request,
                                                                request_)))
    return;
  request_ = std::move(request);
  ordered_at_ = context_.table.newest_version;
  ask_at_.reset();
  is_asking_ = true;
  // Protobuf merges messages that follow each other.
  auto body = request_.SerializeAsString();
  for (const auto& [id, jobs] : backups_)
    body += jobs;
  // The request removes the jobs of the steps that have passed. If a failover
  // lost that they have, they would run again.
  context_.commits.reply([this, body = std::move(body)] {
    call_ = {{"POST", "/agora/job-link", {}, body, kit::owner_peer},
             std::bind_front(&preparation_handler::take_answer, this)};
  });
}

void preparation_handler::take_answer(const http_response& response) {
  is_asking_ = false;
  has_news_ = true;
  LinkAnswer answer;
  if (response.status != 200 || !answer.ParseFromString(response.body)
      || answer.steps_size() != request_.steps_size()) {
    auto body = parse_json(response.body);
    refusal_ = ": " + (body ? (*body)["message"].text() : "no answer");
    ask_at_ = context_.now + link_retry_pause;
    return;
  }
  refusal_.clear();
  refused_backups_ = answer.refused_backups();
  if (!refused_backups_.empty() && !ask_at_)
    ask_at_ = context_.now + link_retry_pause;
  runs_.assign(answer.runs().begin(), answer.runs().end());
  steps_.clear();
  for (int i = 0; i < answer.steps_size(); ++i)
    steps_[request_.steps(i).app()] = answer.steps(i);
  for (const auto& step : request_.steps()) {
    auto* service = find_waiting(step.app());
    const auto* outcome = service != nullptr ? outcome_for(*service) : nullptr;
    if (outcome == nullptr || !step.is_due())
      continue;
    if (outcome->state() == JobOutcome::SUCCEEDED)
      pass_step(*service);
    else if (outcome->state() == JobOutcome::FAILED)
      withdraw(*service, *outcome);
  }
  order_steps();
}

void preparation_handler::order_steps() {
  awaited_apps awaited;
  for (const auto& [id, step] : steps_)
    if (const auto* service = find_waiting(id);
        service != nullptr && outcome_for(*service) != nullptr
        && !step.apps().empty())
      awaited[id].assign(step.apps().begin(), step.apps().end());
  std::set<std::string> ordered;
  for (const auto& entry : awaited) {
    auto* service = find_waiting(entry.first);
    if (service == nullptr
        || !ordered.insert(service->record.deployment()).second)
      continue;
    findings found;
    deployments_.reorder(service->record.deployment(), awaited, found);
    if (found.errors.empty())
      continue;
    JobOutcome cycle;
    cycle.set_state(JobOutcome::FAILED);
    cycle.set_text("afterJobs and afterApps form a cycle");
    cycle.set_detail(found.errors.front().text);
    return withdraw(*service, cycle);
  }
}

void preparation_handler::pass_step(service_entry& service) {
  context_.table.edit(service, [](ServiceRecord& record) {
    auto& spec = *record.mutable_target();
    if (auto step = spec.preparation().step(); step < spec.app().before_size())
      return spec.mutable_preparation()->set_step(step + 1);
    spec.clear_preparation();
    record.clear_failed_job();
  });
  successes += is_unprepared(service.record.target()) ? 0 : 1;
  context_.changed.insert(service.id);
}

/// Fails the deployment, and takes back only what it has not begun: a database
/// that it has upgraded may not survive a rollback.
void preparation_handler::withdraw(service_entry& service,
                                   const JobOutcome& failure) {
  auto& table = context_.table;
  ++failures;
  auto id = service.record.deployment();
  auto& lock = table.deployments.at(id);
  std::set<std::string> spared;
  for (uint32_t step = 0; step <= lock.record.step(); ++step)
    spared.insert(lock.steps[step].begin(), lock.steps[step].end());
  spared.erase(service.id);
  service_change rest;
  for (const auto& other : lock.pending)
    if (other != service.id && table.target_of(other) != nullptr)
      rest.services[other] = *table.target_of(other);
  if (lock.record.has_deadline())
    rest.rollback_after
      = std::max<timestamp>(lock.record.deadline() - context_.now, 1);
  *lock.record.mutable_failed_job() = failure;
  auto reason = service.id + " was not released: " + failure.text();
  context_.commits.atomically([&] {
    table.edit(service, [&](ServiceRecord& record) {
      *record.mutable_failed_job() = failure;
    });
    findings found;
    deployments_.roll_back(id, {codes::withdrawn, reason}, found, spared);
    if (!found.errors.empty())
      deployments_.cancel(id, {codes::rollback_failed, reason});
    else if (!rest.services.empty())
      deployments_.submit(std::move(rest), found);
  });
}

std::string preparation_handler::explain_backups(const std::string& id) const {
  if (backups_.contains(id) && !refusal_.empty())
    return "it waits for the job scheduler" + refusal_;
  return refused_backups_.contains(id) ? refused_backups_.at(id) : "";
}

std::string preparation_handler::explain(const service_entry& service) const {
  if (find_waiting(service.id) == nullptr)
    return {};
  if (const auto* outcome = outcome_for(service);
      outcome != nullptr && refusal_.empty())
    return outcome->text();
  if (!is_step_due(context_.table, service))
    return {};
  auto wait = command_wait(context_, service.target()->app());
  return "it "
         + (wait.empty() ? "waits for the job scheduler" + refusal_ : wait);
}

} // namespace agora::service
