// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/operator_reads.hpp"

#include "actors/mesos_api/protocol/v1_views.hpp"
#include "runtime/validation/task_states.hpp"

namespace agora::mesos {

namespace {

using v1::master::Call;
using v1::master::Response;

void write_framework_lists(cluster_view& view, message_stream& out) {
  for (auto ended : {false, true})
    for (const auto& summary : view.frameworks.frameworks()) {
      if ((summary.state() == "ended") != ended)
        continue;
      auto framework = to_framework(summary);
      for (auto& offer : view.offers[summary.info().id().value()])
        framework.add_offers()->Swap(&offer);
      out.add(ended ? "completed_frameworks" : "frameworks", framework);
    }
}

void add_role(const session::RoleSummary& summary, Response& response) {
  auto& role = *response.mutable_get_roles()->add_roles();
  role.set_name(summary.name());
  role.set_weight(summary.weight());
  *role.mutable_frameworks() = summary.frameworks();
  *role.mutable_resources() = summary.allocated();
}

void add_weight(const session::RoleSummary& summary, Response& response) {
  if (summary.weight() == 1)
    return;
  auto& weight = *response.mutable_get_weights()->add_weight_infos();
  weight.set_role(summary.name());
  weight.set_weight(summary.weight());
}

void add_quota(const session::RoleSummary& summary, Response& response) {
  if (summary.guarantees().empty() && summary.limits().empty())
    return;
  auto& all = *response.mutable_get_quota()->mutable_status();
  auto& config = *all.add_configs();
  config.set_role(summary.name());
  for (const auto& [name, amount] : summary.guarantees())
    (*config.mutable_guarantees())[name].set_value(amount);
  for (const auto& [name, amount] : summary.limits())
    (*config.mutable_limits())[name].set_value(amount);
  auto& info = *all.add_infos();
  info.set_role(summary.name());
  append_scalars({summary.guarantees().begin(), summary.guarantees().end()},
                 *info.mutable_guarantee());
}

status read_roles(master_reader& reader, Response& response,
                  void (*add)(const session::RoleSummary&, Response&)) {
  auto roles = reader.roles();
  if (!roles)
    return std::move(roles.error());
  for (const auto& role : roles->roles())
    add(role, response);
  return {};
}

/// Machines that follow each other with one outage make a window.
void add_schedule(const session::MachineList& list,
                  v1::maintenance::Schedule& schedule) {
  std::string outage;
  for (const auto& machine : list.machines()) {
    auto own = machine.unavailability().SerializeAsString();
    if (std::exchange(outage, own) != own || schedule.windows().empty())
      *schedule.add_windows()->mutable_unavailability()
        = machine.unavailability();
    *schedule.mutable_windows()->rbegin()->add_machine_ids() = machine.id();
  }
}

void add_machine_status(const session::MachineList& list,
                        v1::maintenance::ClusterStatus& all) {
  using wire = v1::maintenance::InverseOfferStatus;
  std::map<uint32_t, v1::maintenance::ClusterStatus::DrainingMachine*> draining;
  uint32_t index = 0;
  for (const auto& machine : list.machines()) {
    if (machine.mode() == v1::MachineInfo::DOWN)
      *all.add_down_machines() = machine.id();
    else
      *(draining[index] = all.add_draining_machines())->mutable_id()
        = machine.id();
    ++index;
  }
  for (const auto& given : list.answers())
    if (auto found = draining.find(given.machine()); found != draining.end()) {
      auto& one = *found->second->add_statuses();
      one.set_status(wire::UNKNOWN);
      if (given.has_accepted())
        one.set_status(given.accepted() ? wire::ACCEPT : wire::DECLINE);
      *one.mutable_framework_id() = given.framework_id();
      one.mutable_timestamp()->set_nanoseconds(given.at_ns());
    }
}

status read_machines(Call::Type type, master_reader& reader,
                     Response& response) {
  auto list = reader.ask(&session::ToolRequest::mutable_get_machines);
  if (!list)
    return std::move(list.error());
  if (type == Call::GET_MAINTENANCE_STATUS)
    add_machine_status(
      list->machines(),
      *response.mutable_get_maintenance_status()->mutable_status());
  else
    add_schedule(
      list->machines(),
      *response.mutable_get_maintenance_schedule()->mutable_schedule());
  return {};
}

status read_operations(master_reader& reader, Response& response) {
  auto frozen = reader.freeze();
  auto list = frozen ? frozen->operations() : frozen.error();
  if (!list)
    return std::move(list.error());
  response.mutable_get_operations()->Swap(&*list);
  return {};
}

} // namespace

status count_usage(cluster_view& view,
                   const stored_tasks::task_visitor& visitor) {
  std::map<std::string, scalar_sums> used;
  auto bad
    = view.tasks.for_each_task({}, [&](v1::Task& task, int64_t launched_ns) {
        if (!is_terminal(task.state()))
          used[task.framework_id().value()].add(task.resources());
        return visitor(task, launched_ns);
      });
  for (auto& framework : *view.frameworks.mutable_frameworks()) {
    auto& sums = used[framework.info().id().value()];
    sums.add(framework.used());
    *framework.mutable_used() = sums.to_wire();
  }
  return bad;
}

status write_get_tasks(cluster_view& view, message_stream& out) {
  const std::string live = "tasks";
  std::vector<v1::Task> unreachable;
  if (auto bad = count_usage(view, [&](v1::Task& task, int64_t) {
        if (task.state() != v1::TASK_UNREACHABLE)
          return out.add(live, task);
        unreachable.push_back(task);
        return true;
      }))
    return bad;
  for (const auto& task : unreachable)
    out.add("unreachable_tasks", task);
  return view.tasks.for_each_ended_task([&](v1::Task& task, int64_t) {
    return out.add("completed_tasks", task);
  });
}

status write_get_frameworks(cluster_view& view, message_stream& out) {
  if (auto bad = count_usage(view, [](v1::Task&, int64_t) {
        return true;
      }))
    return bad;
  write_framework_lists(view, out);
  return {};
}

status write_get_executors(cluster_view& view, message_stream& out) {
  auto list = view.tasks.executors();
  if (!list)
    return std::move(list.error());
  for (const auto& executor : list->executors())
    out.add("executors", executor);
  return {};
}

status write_get_agents(const session::AgentList& agents, message_stream& out) {
  for (const auto& agent : agents.agents())
    if (is_registered(agent))
      out.add("agents", to_agent(agent));
  for (const auto& agent : agents.agents())
    if (agent.state() == "awaited")
      out.add("recovered_agents", to_agent(agent).agent_info());
  return {};
}

status write_get_state(cluster_view& view, message_stream& out) {
  out.enter("get_tasks");
  if (auto bad = write_get_tasks(view, out))
    return bad;
  out.leave();
  out.enter("get_executors");
  if (auto bad = write_get_executors(view, out))
    return bad;
  out.leave();
  out.enter("get_frameworks");
  write_framework_lists(view, out);
  out.leave();
  out.enter("get_agents");
  auto bad = write_get_agents(view.agents, out);
  out.leave();
  return bad;
}

status read_small(Call::Type type, master_reader& reader, Response& response) {
  switch (type) {
    case Call::GET_ROLES:
      response.mutable_get_roles();
      return read_roles(reader, response, add_role);
    case Call::GET_WEIGHTS:
      response.mutable_get_weights();
      return read_roles(reader, response, add_weight);
    case Call::GET_QUOTA:
      response.mutable_get_quota()->mutable_status();
      return read_roles(reader, response, add_quota);
    case Call::GET_MAINTENANCE_STATUS:
    case Call::GET_MAINTENANCE_SCHEDULE:
      return read_machines(type, reader, response);
    case Call::GET_OPERATIONS:
      return read_operations(reader, response);
    default:
      return fail(errc::invalid_argument,
                  Call::Type_Name(type) + " is no read");
  }
}

} // namespace agora::mesos
