// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/offers/launch_terms.hpp"

#include "actors/master/announcements/preemptible_tasks.hpp"
#include "actors/master/offers/loan_refusals.hpp"
#include "runtime/resources/lent_room.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/validation/demand_limits.hpp"
#include "storage/cluster/access/task_policies.hpp"

#include <algorithm>

namespace agora {

namespace {

status bad_terms(std::string text) {
  return fail(errc::invalid_argument, std::move(text));
}

/// @returns whether the task or executor had any.
template <class Info>
bool strip_revocable(Info& info) {
  auto had_any = false;
  for (auto& resource : *info.mutable_resources()) {
    had_any = had_any || resource.has_revocable();
    resource.clear_revocable();
  }
  if constexpr (requires { info.executor(); })
    if (info.has_executor() && strip_revocable(*info.mutable_executor()))
      return true;
  // An idle executor has no task to preempt, so it must end with its last one.
  if constexpr (requires { info.dedicated(); })
    if (had_any && !ends_with_tasks(info))
      info.set_dedicated(true);
  return had_any;
}

/// Empty if it has none.
std::string lowest_port_of(const v1::TaskInfo& task) {
  auto lowest = UINT64_MAX;
  for (const auto& resource : task.resources())
    if (resource.name() == "ports")
      for (const auto& range : resource.ranges().range())
        lowest = std::min(lowest, range.begin());
  return lowest != UINT64_MAX ? std::to_string(lowest) : "";
}

std::string peer_address(const std::string& host, const std::string& port) {
  if (port.empty())
    return host;
  return (host.find(':') != std::string::npos ? "[" + host + "]" : host) + ":"
         + port;
}

status check_gang_form(const v1::scheduler::Call::Accept& call,
                       const std::map<agent_id, std::string>& hosts) {
  if (call.operations_size() != 1 || call.operations(0).has_id()
      || call.operations(0).type() != v1::Offer::Operation::LAUNCH)
    return bad_terms("a gang is one LAUNCH, without an id");
  const auto& tasks = call.operations(0).launch().task_infos();
  if (tasks.empty() || static_cast<uint32_t>(tasks.size()) > gang_size_limit)
    return bad_terms("a gang has 1 to 256 tasks");
  std::set<std::string_view> ids;
  for (const auto& task : tasks) {
    auto rank = "rank " + std::to_string(ids.size());
    if (!task.has_command() || task.has_executor())
      return bad_terms(rank + " must be a command");
    if (!hosts.contains(id_of<agent_id>(task.agent_id())))
      return bad_terms(rank + " names an agent that none of the offers is of");
    if (!ids.insert(task.task_id().value()).second)
      return bad_terms(rank + " has the id of an earlier one");
    for (const auto& variable : task.command().environment().variables())
      if (variable.name().starts_with("AGORA_GANG_"))
        return bad_terms(
          rank + " has a variable AGORA_GANG_*, which the master sets");
  }
  return check_same_terms(tasks);
}

} // namespace

void translate_revocable(v1::scheduler::Call::Accept& call) {
  for (auto& operation : *call.mutable_operations()) {
    if (operation.has_launch())
      for (auto& task : *operation.mutable_launch()->mutable_task_infos())
        if (strip_revocable(task))
          task.mutable_preemptible();
    if (!operation.launch_group().has_executor())
      continue;
    auto& group = *operation.mutable_launch_group();
    auto& tasks = *group.mutable_task_group()->mutable_tasks();
    auto is_revocable = strip_revocable(*group.mutable_executor());
    for (auto& task : tasks)
      is_revocable = strip_revocable(task) || is_revocable;
    if (is_revocable)
      for (auto& task : tasks)
        task.mutable_preemptible();
  }
}

status check_terms(const cluster_state& state, const std::string& role,
                   const v1::TaskInfo& task, bool is_in_gang) {
  if (!task.has_preemptible() && !task.has_gang())
    return {};
  if (task.has_gang() && !is_in_gang)
    return bad_terms("gang is set by the master, for an ACCEPT with gang");
  if (task.preemptible().has_on_lent_room())
    return bad_terms("preemptible.on_lent_room is set by the master");
  if (task.preemptible().drain().nanoseconds() < 0)
    return bad_terms("preemptible.drain is negative");
  return check_priority(state, role, task.preemptible().priority());
}

status check_same_terms(
  const google::protobuf::RepeatedPtrField<v1::TaskInfo>& tasks) {
  for (const auto& task : tasks)
    if (task.has_preemptible() != tasks[0].has_preemptible()
        || task.preemptible().priority() != tasks[0].preemptible().priority())
      return bad_terms(
        "all tasks must be preemptible with one priority, or none");
  return {};
}

status take_unborrowed(resources& unborrowed,
                       const cluster::AcceptedLaunch& launch,
                       const v1::ExecutorInfo& executor,
                       const launch_demand& needs) {
  if (!launch.tasks(0).has_preemptible())
    return unborrowed.subtract(needs.sum) ? bad_terms(loan_refusals::task)
                                          : status{};
  if (!needs.executors.empty() && !ends_with_tasks(executor)
      && unborrowed.subtract(without_shared(needs.executors.front().second)))
    return bad_terms(loan_refusals::executor);
  return {};
}

status borrow_lent_room(const resources& pool, cluster::AcceptedLaunch& launch,
                        const std::vector<v1::TaskInfo*>& tasks,
                        const v1::ExecutorInfo& executor, bool executor_runs) {
  auto all = executor_runs ? wire_resources{} : executor.resources();
  for (const auto* task : tasks)
    all.MergeFrom(task->resources());
  auto needs = resources_from_wire(all);
  if (!needs)
    return {}; // The rules of the log say what is wrong.
  // A lasting executor would pass its idle priority on to later, firm tasks.
  auto is_firm = !tasks.front()->has_preemptible();
  if (is_firm || (executor.has_executor_id() && !ends_with_tasks(executor)))
    return !pool.contains(*needs) && as_requested(pool).contains(*needs)
             ? bad_terms(is_firm ? loan_refusals::task
                                 : loan_refusals::executor)
             : status{};
  for (const auto* name : {"cpus", "mem"}) {
    auto wanted = needs->unreserved().scalar(name);
    if (wanted.milli() == 0
        || as_requested(lent_part(pool)).scalar(name) < wanted)
      continue;
    if (launch.has_group_executor())
      mark_lent(*launch.mutable_group_executor()->mutable_resources(), name);
    for (auto number = 0; auto* task : tasks) {
      task->mutable_preemptible()->set_on_lent_room(true);
      auto& accepted = *launch.mutable_tasks(number++);
      accepted.mutable_preemptible()->set_on_lent_room(true);
      accepted.set_task_info(task->SerializeAsString());
      mark_lent(*accepted.mutable_resources(), name);
      mark_lent(*accepted.mutable_executor_resources(), name);
    }
  }
  return {};
}

status prepare_gang(v1::scheduler::Call::Accept& call, const std::string& id,
                    const std::map<agent_id, std::string>& hosts) {
  if (auto bad = check_gang_form(call, hosts))
    return bad;
  auto& tasks
    = *call.mutable_operations(0)->mutable_launch()->mutable_task_infos();
  std::string names;
  std::string peers;
  for (const auto& task : tasks) {
    const auto& host = hosts.at(id_of<agent_id>(task.agent_id()));
    names.append(names.empty() ? "" : ",").append(host);
    peers.append(peers.empty() ? "" : ",")
      .append(peer_address(host, lowest_port_of(task)));
  }
  for (int rank = 0; rank < tasks.size(); ++rank) {
    auto& task = tasks[rank];
    task.mutable_gang()->set_id(id);
    task.mutable_gang()->set_rank(rank);
    task.mutable_gang()->set_size(tasks.size());
    auto set = [&](const char* name, const std::string& value) {
      auto& variable
        = *task.mutable_command()->mutable_environment()->add_variables();
      variable.set_name(name);
      variable.set_value(value);
    };
    set("AGORA_GANG_ID", id);
    set("AGORA_GANG_RANK", std::to_string(rank));
    set("AGORA_GANG_SIZE", std::to_string(tasks.size()));
    set("AGORA_GANG_HOSTS", names);
    set("AGORA_GANG_PEERS", peers);
    if (auto port = lowest_port_of(task); !port.empty())
      set("AGORA_GANG_PORT", port);
  }
  return {};
}

} // namespace agora
