// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/instance_tracker.hpp"

#include "actors/frameworks/kit/task_end.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/deployment/crash_watch.hpp"
#include "actors/frameworks/service/deployment/drain_rules.hpp"
#include "actors/frameworks/service/deployment/image_pins.hpp"
#include "actors/frameworks/service/deployment/size_guard.hpp"
#include "actors/frameworks/service/deployment/state_events.hpp"
#include "actors/frameworks/service/deployment/volume_changes.hpp"
#include "actors/frameworks/service/model/instance_network.hpp"
#include "actors/frameworks/service/state/network_membership.hpp"
#include "actors/frameworks/service/state/predecessor.hpp"
#include "actors/frameworks/service/state/restart_rules.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/stored_wording.hpp"
#include "runtime/validation/agent_needs.hpp"

#include <algorithm>
#include <utility>

namespace agora::service {

namespace {

/// An instance that ran this long has proven itself: its failure starts the
/// backoff anew.
constexpr timestamp stable_run = 300'000;

/// During an upgrade, an old instance that worked this long is replaced at
/// once, before the new version can take its resources.
constexpr timestamp healed_run = 1'000;

using kit::has_ended;

/// Updates are repeated, and reconciliation may answer with an older state.
bool steps_back(v1::TaskState from, v1::TaskState to) {
  static constexpr std::array order{v1::TASK_STAGING, v1::TASK_STARTING,
                                    v1::TASK_RUNNING, v1::TASK_KILLING};
  const auto* before = std::ranges::find(order, from);
  return has_ended(from)
         || (before != order.end() && std::ranges::find(order, to) < before);
}

std::string short_message(const std::string& text) {
  constexpr size_t message_bytes = 1024;
  return valid_utf8(text.substr(0, message_bytes));
}

void take_wait(InstanceRecord::Task& task, const v1::TaskStatus& update) {
  // The master's own updates have no uuid, and a message of their own.
  if (update.uuid().empty() || steps_back(task.state(), update.state()))
    return;
  if (update.state() == v1::TASK_STARTING && !update.message().empty())
    task.set_waits_for(short_message(update.message()));
  else
    task.clear_waits_for();
}

void take_check_results(InstanceRecord& record, InstanceRecord::Task& task,
                        const v1::TaskStatus& update, timestamp now) {
  if ((!update.has_healthy() && !update.has_check_status())
      || update.timestamp() < task.checked_at())
    return;
  task.set_checked_at(update.timestamp());
  if (update.has_healthy()
      && (!task.has_healthy() || task.healthy() != update.healthy())) {
    task.set_healthy(update.healthy());
    if (!update.healthy()) {
      task.set_last_failure(now);
      task.set_failure_cause(short_message(update.message()));
    } else {
      task.set_last_success(now);
      if (!task.has_first_success())
        task.set_first_success(now);
    }
  }
  const auto& check = update.check_status();
  if (check.http().has_status_code())
    task.set_check_result(static_cast<int32_t>(check.http().status_code()));
  else if (check.command().has_exit_code())
    task.set_check_result(check.command().exit_code());
  else if (check.tcp().has_succeeded())
    task.set_check_result(check.tcp().succeeded() ? 1 : 0);
  else if (update.has_check_status())
    task.clear_check_result();
  if (std::ranges::count(record.ready_statuses(), check.http().status_code())
        > 0
      && check.http().has_status_code())
    record.clear_ready_statuses();
}

/// Failures during a delay do not lengthen it, so that many instances that fail
/// together count once.
void extend_delay(FailureRecord& failure, const Spec& spec,
                  const InstanceRecord& record, timestamp now) {
  const auto& app = spec.app();
  auto longest = milliseconds_of(app.max_launch_delay_seconds());
  auto was_stable
    = record.has_started_at()
      && now - record.started_at() >= std::max(longest, stable_run);
  auto continues = failure.config() == spec.config() && failure.delay() > 0;
  if (continues && now < failure.delayed_until())
    return;
  auto delay = continues && !was_stable
                 ? static_cast<double>(failure.delay()) * app.backoff_factor()
                 : app.backoff_seconds() * 1000;
  auto repeats = failure.config() == spec.config() && !was_stable
                 && now - failure.delayed_until() < stable_run;
  failure.set_streak(repeats ? failure.streak() + 1 : 1);
  failure.set_config(spec.config());
  failure.set_delay(
    static_cast<timestamp>(std::min(delay, static_cast<double>(longest))));
  failure.set_delayed_until(now + failure.delay());
}

/// Keeps launches off `architecture` until well after the launch delay, so that
/// the agents of other architectures get their turn.
void note_mismatch(service_entry& service, timestamp config,
                   std::string architecture, timestamp now) {
  constexpr timestamp avoided_for = 60'000;
  constexpr size_t architectures_limit = 16;
  std::erase_if(service.mismatches, [&](const auto& entry) {
    return service.find_config(entry.first) == nullptr;
  });
  auto& wrong = service.mismatches[config];
  if (wrong.names.size() < architectures_limit)
    wrong.names.insert(std::move(architecture));
  wrong.until = avoided_for
                + std::max({now, service.failure.delayed_until(),
                            service.old_failure.delayed_until()});
}

/// Keeps a canary's failure for its judge, unless the agent is to blame.
void note_canary_crash(service_table& table, service_entry& service,
                       timestamp config) {
  const auto& canary = service.record.canary();
  const auto& message = service.failure.message();
  if (canary.has_entered_at() && canary.config() == config
      && !canary.has_crash()
      && cause_of(service.failure).kind() != v1::TaskCause::PORT_TAKEN)
    table.edit(service, [&](ServiceRecord& record) {
      record.mutable_canary()->set_crash("a new instance failed: " + message);
    });
}

} // namespace

service_entry* instance_tracker::take_update(const v1::TaskStatus& update) {
  task_tracker::take_update(update);
  return std::exchange(updated_, nullptr);
}

bool instance_tracker::apply(const v1::TaskStatus& update) {
  auto name = parse_task_id(update.task_id().value());
  auto* service = updated_ = context_.table.find(name.service);
  if (service != nullptr && service->instances.contains(name.instance)) {
    auto& which = service->instances.at(name.instance);
    auto& tasks = *which.record.mutable_tasks();
    auto task
      = std::ranges::find(tasks, name.task, &InstanceRecord::Task::name);
    if (task != tasks.end())
      apply(*service, name, which, *task, update);
    return true;
  }
  if (has_ended(update.state()) && !update.uuid().empty())
    context_.publish(events::unknown_instance_terminated,
                     {{"instanceId", name.instance},
                      {"runSpecId", name.service},
                      {"condition", condition_name(update.state())}});
  return false;
}

void instance_tracker::apply(service_entry& service, const task_name& name,
                             instance& which, InstanceRecord::Task& task,
                             const v1::TaskStatus& update) {
  auto& record = which.record;
  auto health_before = std::pair{task.has_healthy(), task.healthy()};
  auto was_unreachable = which.is_unreachable();
  auto state = update.state();
  auto moves = state != task.state() && !steps_back(task.state(), state);
  auto before = moves ? std::string{} : record.SerializeAsString();
  take_check_results(record, task, update, context_.now);
  take_wait(task, update);
  take_addresses(update, record);
  if (moves) {
    task.set_state(state);
    // A pod's trial starts with its last container.
    if (state == v1::TASK_RUNNING
        && (!record.has_started_at() || record.has_trial()))
      record.set_started_at(context_.now);
    if (state != v1::TASK_UNREACHABLE)
      record.clear_unreachable_at();
    else if (!which.is_unreachable())
      record.set_unreachable_at(context_.now);
    publish_task_state(context_, name, record, state,
                       short_message(update.message()));
  }
  if (health_before != std::pair{task.has_healthy(), task.healthy()})
    publish_health(service, name, which, task);
  if (moves && has_ended(state)
      && kit::classify_end(update) == kit::task_end::preempted)
    note_preemption(service, update);
  else if (moves && has_ended(state) && !record.stopping())
    note_failure(service, name, record, task, update);
  auto has_returned = was_unreachable && !which.is_unreachable();
  auto resend_kill = (!std::exchange(which.confirmed, true) || has_returned)
                     && record.stopping();
  if (std::ranges::all_of(record.tasks(), has_ended,
                          &InstanceRecord::Task::state)) {
    if (service.agents && !service.agents->matching.contains(record.agent_id())
        && !service.agents->excluded.contains(record.agent_id()))
      service.agents->is_outdated = true;
    if (record.has_container() && record.has_started_at() && !record.stopping())
      service.ended_on[record.container()] = record.agent_id();
    note_predecessor(context_.table, service, name.instance);
    return context_.table.erase_instance(service, name.instance);
  }

  if (moves || record.SerializeAsString() != before)
    context_.table.save_instance(name.instance, which);
  if (resend_kill)
    kill_tasks(name.instance, record);
  if (update.has_image_digest() && !record.stopping()
      && !take_digest(context_.table, service, record, task.name(),
                      update.image_digest()))
    stop(service, name.instance);
}

void instance_tracker::publish_health(const service_entry& service,
                                      const task_name& name,
                                      const instance& which,
                                      const InstanceRecord::Task& task) {
  auto version = format_time(which.record.version());
  auto task_id = task_id_of(name.instance, task);
  const auto* spec = service.find_version(which.record.version());
  if (!task.healthy() && spec != nullptr
      && !spec->app().health_checks().empty())
    context_.publish(
      events::failed_health_check,
      {{"appId", name.service},
       {"instanceId", name.instance},
       {"taskId", task_id},
       {"healthCheck", write_app(*spec)["healthChecks"].items().front()}});
  context_.publish(events::health_status_changed,
                   {{"appId", name.service},
                    {"instanceId", name.instance},
                    {"taskId", task_id},
                    {"version", version},
                    {"alive", task.healthy()}});
  if (auto healthy = which.healthy())
    context_.publish(events::instance_health_changed,
                     {{"instanceId", name.instance},
                      {"runSpecId", name.service},
                      {"runSpecVersion", version},
                      {"healthy", *healthy}});
}

void instance_tracker::note_failure(service_entry& service,
                                    const task_name& name,
                                    const InstanceRecord& record,
                                    const InstanceRecord::Task& task,
                                    const v1::TaskStatus& update) {
  auto state = update.state();
  auto task_id = task_id_of(name.instance, task);
  auto unhealthy
    = state == v1::TASK_KILLED && task.has_healthy() && !task.healthy();
  auto finished = state == v1::TASK_FINISHED
                  && std::ranges::all_of(record.tasks(), has_ended,
                                         &InstanceRecord::Task::state);
  if (!unhealthy && !finished && state != v1::TASK_FAILED
      && state != v1::TASK_ERROR)
    return;
  // The log never had this task, so the history would not show it.
  if (state == v1::TASK_ERROR)
    context_.publish(events::launch_refused, {{"appId", name.service}},
                     v1::TaskStatus::Reason_Name(update.reason()));
  if (unhealthy)
    context_.publish(events::unhealthy_instance_kill,
                     {{"appId", name.service},
                      {"taskId", task_id},
                      {"instanceId", name.instance},
                      {"version", format_time(record.version())},
                      {"reason", task.failure_cause()},
                      {"host", record.host()},
                      {"slaveId", record.agent_id()}});
  auto cause = stored_wording::cause_of(update);
  if (take_image_volumes(context_.table, service, record.config(), cause))
    return;
  if (finished
      || (!unhealthy && cause.step() == v1::TaskCause::COMMAND
          && (cause.has_exit_code() || cause.has_signal())))
    if (take_command_end(context_.table, service, record, finished))
      return;
  if (cause.kind() == v1::TaskCause::OUT_OF_MEMORY)
    note_memory_kill(context_, service, record.config());
  service.avoided.note_failure(service.record.target().app(), update,
                               context_.now);
  record_failure(
    service, record, task_id, state,
    unhealthy ? task.failure_cause() : short_message(update.message()),
    unhealthy ? stored_wording::cause_in(task.failure_cause()) : cause);
  if (auto wrong = wrong_architecture_of(update); !wrong.empty())
    note_mismatch(service, record.config(), std::move(wrong), context_.now);
  else
    note_canary_crash(context_.table, service, record.config());
}

void instance_tracker::note_preemption(service_entry& service,
                                       const v1::TaskStatus& update) {
  ++preemptions_;
  service.failure.set_preempted_at(context_.now);
  service.failure.set_preemption(short_message(update.message()));
  context_.table.save_failure(service);
}

void instance_tracker::record_failure(service_entry& service,
                                      const InstanceRecord& record,
                                      const std::string& task_id,
                                      v1::TaskState state,
                                      const std::string& message,
                                      const v1::TaskCause& cause) {
  ++failures_;
  auto& failure = service.failure;
  failure.set_task_id(task_id);
  failure.set_state(state);
  failure.set_message(message);
  failure.set_host(record.host());
  failure.set_agent_id(record.agent_id());
  failure.set_version(record.version());
  failure.set_at(context_.now);
  *failure.mutable_cause() = cause;
  failure.set_cause_at(context_.now);
  const auto* spec = context_.table.effective_spec(service);
  auto worked_for = [&](timestamp least) {
    return instance{record}.has_worked()
           && context_.now - record.started_at() >= least;
  };
  if (spec != nullptr && spec->config() == record.config()) {
    if (failure.config() != spec->config()) {
      failure.clear_restarts();
      failure.clear_recovery_run();
      service.slow_failures = 0;
    }
    extend_delay(failure, *spec, record, context_.now);
    if (has_unready_peer(context_.table, spec->app())
        && record.has_started_at())
      failure.set_streak(1);
    // A first deployment has no trial, so its instances "work" at once.
    if (worked_for(milliseconds_of(spec->app().min_ready_seconds())))
      failure.set_worked_config(record.config());
    note_crash(service, *spec,
               worked_for(0) ? context_.now - record.started_at() : 0);
  } else if (const auto* old = service.old_spec();
             old != nullptr && old->config() == record.config()
             && !worked_for(healed_run)) {
    extend_delay(service.old_failure, *old, record, context_.now);
  }
  context_.table.save_failure(service);
}

void instance_tracker::note_failed_pull(service_entry& service,
                                        const instance& old,
                                        const v1::ImagePull& result) {
  InstanceRecord successor;
  successor.set_host(old.record.host());
  successor.set_agent_id(old.record.agent_id());
  successor.set_config(service.target()->config());
  successor.set_version(service.target()->version());
  record_failure(service, successor, {}, v1::TASK_FAILED,
                 short_message(result.message()), result.cause());
}

void instance_tracker::give_up(service_entry& service, const std::string& id,
                               const std::string& why) {
  const auto& record = service.instances.at(id).record;
  record_failure(service, record, task_id_of(id, record.tasks(0)),
                 v1::TASK_KILLED, why, {});
  stop(service, id);
}

void instance_tracker::kill_tasks(const std::string& id,
                                  const InstanceRecord& record) {
  if (record.has_drain_until())
    return;
  for (const auto& task : record.tasks())
    if (!has_ended(task.state()))
      send_kill(task_id_of(id, task));
}

void instance_tracker::stop(service_entry& service, const std::string& id) {
  auto& which = service.instances.at(id);
  auto is_balanced
    = !which.record.ports().empty() && !context_.table.balancers.empty();
  if (which.is_unreachable() || hands_over_at_stop(service, which))
    which.record.clear_drain_until();
  else if (!which.record.stopping() && which.record.has_started_at()
           && context_.drain_timeout > 0
           && (is_balanced || is_network_member(service, which))
           && !context_.table.children.contains(service.id))
    which.record.set_drain_until(context_.now + context_.drain_timeout);
  which.record.set_stopping(true);
  context_.changed.insert(service.id);
  context_.table.save_instance(id, which);
  kill_tasks(id, which.record);
}

void instance_tracker::announce(const service_entry& service) {
  for (const auto& [id, one] : service.instances)
    if (one.record.config() == service.record.target().config()
        && one.is_available())
      publish_task_state(context_,
                         parse_task_id(task_id_of(id, one.record.tasks(0))),
                         one.record, v1::TASK_RUNNING, "");
}

void instance_tracker::abandon(service_entry& service, const std::string& id) {
  if (service.instances.at(id).is_unreachable())
    expunge(service, id);
  else
    stop(service, id);
}

void instance_tracker::expunge(service_entry& service, const std::string& id) {
  auto record = service.instances.at(id).record;
  record.clear_drain_until();
  context_.changed.insert(service.id);
  auto name = parse_task_id(id);
  context_.table.erase_instance(service, name.instance);
  kill_tasks(name.instance, record);
  for (auto& task : *record.mutable_tasks()) {
    name.task = task.name();
    task.set_state(v1::TASK_GONE);
    publish_task_state(context_, name, record, v1::TASK_GONE,
                       "expunged while unreachable");
  }
}

std::optional<timestamp>
instance_tracker::finish_drains(service_entry& service) {
  std::optional<timestamp> next;
  for (auto& entry : service.instances) {
    auto& record = entry.second.record;
    if (!record.has_drain_until())
      continue;
    auto is_drained
      = std::ranges::all_of(context_.table.balancers, [&](const auto& one) {
          return record.ports().empty()
                 || one.second.drained.contains(entry.first);
        });
    if (is_network_member(service, entry.second))
      is_drained = is_drained && entry.second.has_left_network;
    if (!is_drained && context_.now < record.drain_until()) {
      next = std::min(record.drain_until(), next.value_or(INT64_MAX));
      continue;
    }
    drain_timeouts_ += is_drained ? 0 : 1;
    record.clear_drain_until();
    context_.table.save_instance(entry.first, entry.second);
    kill_tasks(entry.first, record);
  }
  return next;
}

/// The driver repeats kills only for tasks that it has seen, and an agent may
/// have been lost together with the last leader.
void instance_tracker::doubt_stored_tasks() {
  for (auto& [service_id, service] : context_.table.services)
    for (auto& [id, which] : service.instances) {
      which.confirmed = false;
      for (const auto& task : which.record.tasks())
        doubt(task_id_of(id, task));
    }
}

std::optional<instance_tracker::stored_task>
instance_tracker::find_task(const std::string& task) const {
  auto name = parse_task_id(task);
  const auto* service = context_.table.find(name.service);
  if (service == nullptr || !service->instances.contains(name.instance))
    return std::nullopt;
  const auto& which = service->instances.at(name.instance);
  auto has_started = which.record.has_started_at();
  // The update of one container confirms its whole pod.
  if (which.confirmed && (has_started || !which.is_unreachable()))
    return std::nullopt;
  return stored_task{.agent = which.record.agent_id(),
                     .has_started = has_started,
                     .needs_cause = false};
}

} // namespace agora::service
