// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/protocol/v1_views.hpp"

#include "runtime/validation/mesos_rules.hpp"

namespace agora::mesos {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

void add_old_format(google::protobuf::RepeatedPtrField<v1::Resource>& list) {
  for (auto& resource : list) {
    if (resource.reservations().empty())
      resource.set_role("*");
    if (resource.reservations_size() != 1)
      continue;
    auto reservation = resource.reservations(0);
    resource.set_role(reservation.role());
    if (reservation.type() == v1::Resource::ReservationInfo::STATIC)
      continue;
    reservation.clear_type();
    reservation.clear_role();
    resource.mutable_reservation()->Swap(&reservation);
  }
}

#pragma GCC diagnostic pop

namespace {

/// Mesos' clients may refuse a field that they do not know.
void trim_status(v1::TaskStatus& status) {
  status.clear_data();
  status.clear_stdout_bytes();
  status.clear_stderr_bytes();
  status.clear_cause();
}

} // namespace

void take_info(v1::TaskInfo& info, v1::Task& task) {
  if (info.has_labels())
    task.mutable_labels()->Swap(info.mutable_labels());
  if (info.has_discovery())
    task.mutable_discovery()->Swap(info.mutable_discovery());
  if (info.has_container())
    task.mutable_container()->Swap(info.mutable_container());
  if (info.has_health_check())
    task.mutable_health_check()->Swap(info.mutable_health_check());
  if (info.has_kill_policy())
    task.mutable_kill_policy()->Swap(info.mutable_kill_policy());
  if (info.command().has_user())
    task.set_user(info.command().user());
  else if (info.executor().command().has_user())
    task.set_user(info.executor().command().user());
  if (!info.limits().empty())
    task.mutable_limits()->swap(*info.mutable_limits());
}

v1::Task to_task(session::TaskSummary summary) {
  v1::Task task;
  task.set_name(summary.name());
  *task.mutable_task_id() = summary.task_id();
  *task.mutable_framework_id() = summary.framework_id();
  *task.mutable_agent_id() = summary.agent_id();
  if (summary.has_executor_id())
    *task.mutable_executor_id() = summary.executor_id();
  task.set_state(summary.state());
  task.mutable_resources()->Swap(summary.mutable_resources());
  if (summary.state() != v1::TASK_STAGING) {
    trim_status(*summary.mutable_status());
    task.add_statuses()->Swap(summary.mutable_status());
  }
  take_info(*summary.mutable_info(), task);
  return task;
}

v1::master::Response::GetAgents::Agent
to_agent(const session::AgentSummary& summary) {
  v1::master::Response::GetAgents::Agent agent;
  auto& info = *agent.mutable_agent_info() = summary.info();
  info.clear_port();
  if (summary.http_port() != 0)
    info.set_port(static_cast<int32_t>(summary.http_port()));
  agent.set_pid("slave(1)@" + info.hostname() + ":"
                + std::to_string(info.port()));
  agent.set_active(summary.state() == "attached");
  agent.set_deactivated(summary.has_maintenance());
  agent.set_version(mesos_version);
  agent.mutable_registered_time()->set_nanoseconds(summary.registered_ns());
  if (agent.active() && summary.state_since_ns() != summary.registered_ns())
    agent.mutable_reregistered_time()->set_nanoseconds(
      summary.state_since_ns());
  add_old_format(*info.mutable_resources());
  add_old_format(*agent.mutable_total_resources() = summary.total());
  add_old_format(*agent.mutable_allocated_resources() = summary.used());
  add_old_format(*agent.mutable_offered_resources() = summary.offered());
  for (auto type : agent_capabilities)
    agent.add_capabilities()->set_type(type);
  if (summary.has_drain_started_ns())
    agent.mutable_estimated_drain_start_time()->set_nanoseconds(
      summary.drain_started_ns());
  if (summary.has_drain()) {
    *agent.mutable_drain_info()->mutable_config() = summary.drain();
    agent.mutable_drain_info()->set_state(
      summary.maintenance() == "drained" ? v1::DRAINED : v1::DRAINING);
  }
  return agent;
}

v1::master::Response::GetFrameworks::Framework
to_framework(const session::FrameworkSummary& summary) {
  v1::master::Response::GetFrameworks::Framework framework;
  auto& info = *framework.mutable_framework_info() = summary.info();
  strip_extensions(info);
  // Clients require these, and a managed framework is known before it has them.
  info.set_user(summary.info().user());
  info.set_name(summary.info().name());
  framework.set_connected(summary.state() == "connected");
  framework.set_active(framework.connected());
  framework.set_recovered(false);
  framework.mutable_registered_time()->set_nanoseconds(summary.subscribed_ns());
  if (summary.state() == "ended")
    framework.mutable_unregistered_time()->set_nanoseconds(
      summary.state_since_ns());
  else if (framework.connected() && summary.incarnation() > 1)
    framework.mutable_reregistered_time()->set_nanoseconds(
      summary.state_since_ns());
  *framework.mutable_allocated_resources() = summary.used();
  *framework.mutable_offered_resources() = summary.offered();
  return framework;
}

v1::master::Event to_event(const session::ClusterChange& change) {
  using wire = v1::master::Event;
  wire event;
  if (change.has_task_added()) {
    event.set_type(wire::TASK_ADDED);
    *event.mutable_task_added()->mutable_task() = to_task(change.task_added());
  } else if (change.has_task_updated()) {
    event.set_type(wire::TASK_UPDATED);
    auto& updated = *event.mutable_task_updated();
    *updated.mutable_framework_id() = change.task_updated().framework_id();
    *updated.mutable_status() = change.task_updated().status();
    trim_status(*updated.mutable_status());
    updated.set_state(updated.status().state());
  } else if (change.has_agent_added()) {
    event.set_type(wire::AGENT_ADDED);
    *event.mutable_agent_added()->mutable_agent()
      = to_agent(change.agent_added());
  } else if (change.has_agent_removed()) {
    event.set_type(wire::AGENT_REMOVED);
    *event.mutable_agent_removed()->mutable_agent_id() = change.agent_removed();
  } else if (change.has_framework_added()) {
    event.set_type(wire::FRAMEWORK_ADDED);
    *event.mutable_framework_added()->mutable_framework()
      = to_framework(change.framework_added());
  } else if (change.has_framework_updated()) {
    event.set_type(wire::FRAMEWORK_UPDATED);
    *event.mutable_framework_updated()->mutable_framework()
      = to_framework(change.framework_updated());
  } else {
    event.set_type(wire::FRAMEWORK_REMOVED);
    *event.mutable_framework_removed()->mutable_framework_info()
      = to_framework(change.framework_removed()).framework_info();
  }
  return event;
}

void append_scalars(const std::map<std::string, double>& amounts,
                    google::protobuf::RepeatedPtrField<v1::Resource>& list) {
  for (const auto& [name, amount] : amounts) {
    auto& resource = *list.Add();
    resource.set_name(name);
    resource.set_type(v1::Value::SCALAR);
    resource.mutable_scalar()->set_value(amount);
  }
}

} // namespace agora::mesos
