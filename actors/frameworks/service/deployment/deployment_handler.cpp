// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/deployment_handler.hpp"

#include "actors/frameworks/service/deployment/restore_planner.hpp"
#include "actors/frameworks/service/deployment/reversal_planner.hpp"
#include "actors/frameworks/service/deployment/volume_changes.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Names the services that the cancellation of `lock` leaves unfinished.
void warn_of_halted(const service_table& table, const deployment& lock,
                    const service_change& change, findings& found) {
  for (const auto& step : lock.steps)
    for (const auto& id : step)
      if (!change.services.contains(id)
          && table.blocker_of(*table.find(id)) != nullptr)
        found.warn(id, "is halted, because this change cancels deployment "
                         + lock.id + "; deploy it again to go on");
}

std::string change_summary(const Spec* from, const std::optional<Spec>& to) {
  if (!to)
    return "delete";
  auto count = std::to_string(to->app().instances());
  if (from == nullptr)
    return "create, scale to " + count;
  auto scaling
    = "scale from " + std::to_string(from->app().instances()) + " to " + count;
  auto scales = from->app().instances() != to->app().instances();
  if (from->config() == to->config() && !has_same_volume_sizes(*from, *to))
    return "resize volumes" + (scales ? ", " + scaling : "");
  if (from->config() == to->config())
    return scales ? scaling : "update without a restart";
  return "roll out version " + format_time(to->config())
         + (scales ? ", " + scaling : "");
}

/// What its verdict needs of a request, before that is reduced to its changes.
DeploymentRecord record_of_request(const service_change& change) {
  DeploymentRecord record;
  for (const auto& [id, spec] : change.services)
    if (spec && record.named_services_size() < named_services_limit)
      record.add_named_services(id);
  constexpr size_t part_bytes = 300;
  if (!change.ignored.empty())
    record.set_ignored_part(
      valid_utf8(change.ignored.begin()->second.substr(0, part_bytes)));
  return record;
}

/// A rollback is sent as a forced change, but its user has forced nothing.
rollout_end superseded_by(const service_table& table,
                          const service_change& change) {
  for (const auto& [id, spec] : change.services)
    if (const auto* service = table.find(id);
        service == nullptr || !spec
        || (spec->config() >= service->record.target().config()
            && !is_same_target(*spec, service->record.original())))
      return {codes::superseded, "superseded by a forced change"};
  return {codes::rolled_back, "superseded by a rollback"};
}

} // namespace

json_array write_steps(const deployment_steps& steps) {
  return to_json_array(steps, [](const auto& step) {
    return json_object{
      {"actions", to_json_array(step, [](const planned_action& one) {
         return json_object{
           {"action", one.action},
           {one.action.ends_with("Pod") ? "pod" : "app", one.service}};
       })}};
  });
}

change_outcome deployment_handler::submit(service_change change,
                                          findings& found) {
  return deploy(std::move(change), {}, {}, found);
}

change_outcome deployment_handler::deploy(service_change change,
                                          const std::string& replaced,
                                          const rollout_end& end,
                                          findings& found) {
  auto& table = context_.table;
  change_outcome outcome;
  if (!found.errors.empty())
    return outcome;
  outcome.version = std::max(context_.now, table.newest_version + 1);
  auto record = record_of_request(change);
  prepare_change(change, table, outcome.version, found);
  auto joined = !replaced.empty() ? "" : drop_repeated(change, found);
  outcome.steps = plan_steps(change, table, found);
  if (!found.errors.empty())
    return outcome;
  if (!joined.empty() && !change.dry_run) {
    auto& running = table.deployments.at(joined);
    set_deadline(running, change.rollback_after);
    table.save_deployment(running);
    return {{}, joined, running.record.version(), {}};
  }
  if (!replaced.empty())
    outcome.locked_by.insert(replaced);
  // A service that its deployment is done with keeps that success, unless the
  // whole deployment is rolled back.
  std::set<std::string> interrupted;
  for (const auto& entry : change.services) {
    const auto* service = table.find(entry.first);
    const auto* lock
      = service != nullptr ? table.blocker_of(*service) : nullptr;
    if (lock != nullptr)
      outcome.locked_by.insert(lock->id);
    if (lock != nullptr
        || (service != nullptr && !replaced.empty()
            && service->record.deployment() == replaced))
      interrupted.insert(entry.first);
  }
  if (change.dry_run && only_resizes(change, table))
    outcome.locked_by.clear();
  if (change.dry_run || (!outcome.locked_by.empty() && !change.force))
    return outcome;
  outcome.deployment_id = context_.new_uuid();
  for (const auto& id : outcome.locked_by)
    warn_of_halted(table, table.deployments.at(id), change, found);
  remember_groups(table, change, outcome.version);
  if (change.before_apply)
    change.before_apply();
  context_.commits.atomically([&] {
    for (const auto& id : outcome.locked_by)
      cancel(id, end.outcome.empty() ? superseded_by(table, change) : end);
    apply(std::move(change), std::move(record), outcome, interrupted);
  });
  outcome.locked_by.clear();
  return outcome;
}

std::string deployment_handler::drop_repeated(service_change& change,
                                              findings& found) const {
  const auto& table = context_.table;
  std::map<std::string, std::string> repeated;
  std::set<std::string> locks;
  auto changes_locked = false;
  for (const auto& [id, spec] : change.services) {
    const auto* service = table.find(id);
    const auto* lock = service != nullptr ? table.lock_of(*service) : nullptr;
    if (lock == nullptr)
      continue;
    auto is_same = spec && service->target() != nullptr
                   && is_same_target(*service->target(), *spec);
    if (is_same)
      repeated[id] = lock->id;
    if (table.blocker_of(*service) == nullptr)
      continue;
    if (is_same)
      locks.insert(lock->id);
    else
      changes_locked = true;
  }
  auto is_whole
    = repeated.size() == change.services.size() && change.groups.empty();
  // What a forced change cancels, it must finish itself.
  if (is_whole ? locks.size() > 1 : change.force || changes_locked)
    return {};
  for (const auto& [id, lock] : repeated) {
    change.services.erase(id);
    if (!is_whole)
      found.warn(id, "is unchanged, and stays with deployment " + lock);
  }
  return is_whole && !locks.empty() ? *locks.begin() : "";
}

void deployment_handler::set_deadline(deployment& which, timestamp after) {
  if (after == 0)
    return;
  deadlines_.erase({which.record.deadline(), which.id});
  which.record.set_deadline(context_.now + after);
  deadlines_.emplace(which.record.deadline(), which.id);
}

void deployment_handler::apply(service_change change, DeploymentRecord record,
                               const change_outcome& outcome,
                               const std::set<std::string>& interrupted) {
  auto& table = context_.table;
  table.newest_version = outcome.version;
  auto& started = table.deployments[outcome.deployment_id];
  started.id = outcome.deployment_id;
  started.record = std::move(record);
  started.record.set_version(outcome.version);
  set_deadline(started, change.rollback_after);
  apply_groups(change, started.record);
  for (const auto& step : outcome.steps) {
    auto number = static_cast<uint32_t>(started.steps.size());
    auto& members = started.steps.emplace_back();
    for (const auto& one : step) {
      const auto* before = table.find(one.service);
      // A deployment that is done with the service goes on without it.
      if (before != nullptr && table.lock_of(*before) != nullptr)
        table.deployments.at(before->record.deployment())
          .steps.at(before->record.step())
          .erase(one.service);
      kit::event_details details{{"deployment", started.id},
                                 {"version", format_time(outcome.version)}};
      if (change.rolled_back.contains(one.service))
        details["rollback"] = "true";
      context_.publish(events::rollout_started, {{"appId", one.service}},
                       change_summary(table.target_of(one.service),
                                      change.services.at(one.service)),
                       std::move(details));
      if (const auto& spec = change.services.at(one.service))
        note_added_volumes(table, *spec);
      table.retarget(one.service, std::move(change.services.at(one.service)),
                     started.id, number, interrupted.contains(one.service));
      members.insert(one.service);
      context_.changed.insert(one.service);
    }
  }
  begin_step(started);
}

void deployment_handler::apply_groups(const service_change& change,
                                      DeploymentRecord& record) {
  auto& groups = context_.table.groups;
  // By group: whether its earlier versions can still be put together from the
  // histories of its services.
  std::map<std::string, bool> touched;
  auto touch_parents = [&](std::string id, bool keeps_versions) {
    while (id != "/") {
      id = parent_of(id);
      touched.try_emplace(id, true).first->second &= keeps_versions;
    }
  };
  for (const auto& [id, spec] : change.services)
    touch_parents(id, spec.has_value());
  for (const auto& [id, dependencies] : change.groups) {
    auto before = groups.find(id);
    touch_parents(id, before == groups.end());
    if (before == groups.end())
      record.add_created_groups(id);
    else
      *(*record.mutable_original_groups())[id].mutable_dependencies()
        = before->second.dependencies();
    if (dependencies) {
      groups[id].mutable_dependencies()->Assign(dependencies->begin(),
                                                dependencies->end());
      touched[id] = false;
    } else {
      context_.table.erase_group(id);
    }
  }
  for (const auto& [id, keeps_versions] : touched) {
    auto group = groups.find(id);
    if (group == groups.end())
      continue;
    auto& versions = *group->second.mutable_versions();
    if (!keeps_versions)
      versions.Clear();
    else if (static_cast<size_t>(versions.size()) >= versions_limit)
      versions.erase(versions.begin());
    versions.Add(record.version());
    context_.table.save_group(id);
  }
}

change_outcome
deployment_handler::roll_back(const std::string& id, const rollout_end& end,
                              findings& found,
                              const std::set<std::string>& spared) {
  service_change change;
  add_reversal(change, context_.table, context_.table.deployments.at(id),
               spared);
  return deploy(std::move(change), std::string{id}, end, found);
}

void deployment_handler::reorder(const std::string& id,
                                 const awaited_apps& awaited, findings& found) {
  auto& table = context_.table;
  auto& which = table.deployments.at(id);
  auto first = which.record.step();
  service_change rest;
  rest.awaited = awaited;
  for (auto step = first; step < which.steps.size(); ++step)
    for (const auto& member : which.steps[step])
      if (auto& spec = rest.services[member];
          table.target_of(member) != nullptr)
        spec = *table.target_of(member);
  auto steps = which.steps;
  steps.resize(first);
  for (const auto& planned : plan_steps(rest, table, found)) {
    auto& members = steps.emplace_back();
    for (const auto& one : planned)
      members.insert(one.service);
  }
  if (!found.errors.empty() || steps == which.steps)
    return;
  which.steps = std::move(steps);
  context_.commits.atomically([&] {
    for (auto step = first; step < which.steps.size(); ++step)
      for (const auto& member : which.steps[step])
        table.edit(*table.find(member), [step](ServiceRecord& record) {
          record.set_step(step);
        });
    begin_step(which);
  });
}

void deployment_handler::cancel(const std::string& id, const rollout_end& end) {
  auto& which = context_.table.deployments.at(id);
  publish(events::deployment_step_failure, which, true);
  finish(which, DeploymentRecord::FAILED, end);
}

void deployment_handler::begin_step(deployment& which) {
  context_.table.save_deployment(which);
  progressed_.insert(which.id);
  if (which.record.step() >= which.steps.size())
    return;
  which.pending = which.steps[which.record.step()];
  context_.changed.insert(which.pending.begin(), which.pending.end());
  publish(events::deployment_info, which, true);
}

void deployment_handler::finish(deployment& which,
                                DeploymentRecord::Outcome outcome,
                                const rollout_end& end) {
  which.record.set_outcome(outcome);
  which.record.set_reason(end.reason + end.quote);
  kit::event_details details{{"deployment", which.id}};
  if (!end.outcome.empty()) {
    details["outcome"] = end.outcome;
    which.record.set_code(end.outcome);
  }
  publish(outcome == DeploymentRecord::SUCCEEDED ? events::deployment_success
                                                 : events::deployment_failed,
          which, false);
  for (const auto& step : which.steps)
    for (const auto& id : step) {
      context_.changed.insert(id);
      context_.publish(outcome == DeploymentRecord::SUCCEEDED
                         ? events::rollout_succeeded
                         : events::rollout_failed,
                       {{"appId", id}}, end.reason, details);
    }
  deadlines_.erase({which.record.deadline(), which.id});
  progressed_.erase(which.id);
  context_.table.end_deployment(std::string{which.id});
}

void deployment_handler::report(const service_entry& service, bool converged) {
  auto lock = context_.table.deployments.find(service.record.deployment());
  if (lock == context_.table.deployments.end()
      || lock->second.record.step() != service.record.step())
    return;
  if (!converged || is_unprepared(service.record.target()))
    lock->second.pending.insert(service.id);
  else if (lock->second.pending.erase(service.id) > 0)
    progressed_.insert(lock->first);
}

void deployment_handler::advance() {
  for (const auto& id : std::exchange(progressed_, {})) {
    auto& which = context_.table.deployments.at(id);
    if (!which.pending.empty())
      continue;
    publish(events::deployment_step_success, which, true);
    if (which.record.step() + size_t{1} >= which.steps.size()) {
      finish(which, DeploymentRecord::SUCCEEDED, {});
    } else {
      which.record.set_step(which.record.step() + 1);
      begin_step(which);
    }
  }
  while (!deadlines_.empty() && deadlines_.begin()->first <= context_.now) {
    auto id = deadlines_.begin()->second;
    findings found;
    roll_back(id, {codes::rolled_back, "rolled back at its deadline"}, found);
    if (!found.errors.empty())
      cancel(id, {codes::rollback_failed,
                  "its deadline has passed, and it cannot be rolled back",
                  ": " + found.errors.front().text});
  }
}

void deployment_handler::resume() {
  for (const auto& [id, which] : context_.table.deployments) {
    progressed_.insert(id);
    if (which.record.has_deadline())
      deadlines_.emplace(which.record.deadline(), id);
  }
}

std::optional<timestamp> deployment_handler::next_deadline() const {
  if (!progressed_.empty())
    return context_.now;
  if (deadlines_.empty())
    return std::nullopt;
  return deadlines_.begin()->first;
}

deployment_steps deployment_handler::steps_of(const deployment& which) const {
  deployment_steps steps;
  for (const auto& members : which.steps)
    steps.push_back(actions_of(members));
  return steps;
}

std::vector<planned_action>
deployment_handler::actions_of(const std::set<std::string>& members) const {
  std::vector<planned_action> actions;
  for (const auto& id : members) {
    const auto& service = *context_.table.find(id);
    const auto& record = service.record;
    actions.push_back(
      {action_name(record.has_original() ? &record.original() : nullptr,
                   service.target()),
       id});
  }
  return actions;
}

void deployment_handler::publish(const event_kind& kind,
                                 const deployment& which, bool with_step) {
  if (with_step && which.steps.empty())
    return;
  // Each step's events would repeat a large plan.
  constexpr size_t repeated_actions_limit = 200;
  size_t actions = 0;
  for (const auto& step : which.steps)
    actions += step.size();
  auto steps = with_step && actions > repeated_actions_limit
                 ? json_array{}
                 : write_steps(steps_of(which));
  json_object fields;
  if (with_step)
    fields.emplace_back(
      "currentStep",
      write_steps({actions_of(which.steps.at(which.record.step()))}).front());
  else
    fields.emplace_back("id", which.id);
  if (!which.record.reason().empty())
    fields.emplace_back("reason", which.record.reason());
  fields.emplace_back(
    "plan",
    json_object{{"id", which.id},
                {"steps", std::move(steps)},
                // Marathon's light format lacks these; clients need them.
                {"original", json_object{}},
                {"target", json_object{}},
                {"version", format_time(which.record.version())}});
  context_.publish(kind, std::move(fields));
}

} // namespace agora::service
