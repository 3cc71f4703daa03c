// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "storage/cluster/apply/cluster_applier.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"

// A gang starts in one entry, and breaks in the entry that ends one of its
// tasks. So no failover can leave a part of it running.

namespace agora {

namespace {

/// @param pending Has the ids of the earlier parts' tasks, and gets this one's.
status check_gang_part(const cluster_state& state,
                       const cluster::TasksAccepted& part,
                       pending_launches& pending) {
  auto owner = id_of<framework_id>(part.framework_id());
  auto place = id_of<agent_id>(part.agent_id());
  if (auto err = can_accept(state, owner, part.incarnation(), place))
    return err;
  if (auto err = check_fences(state, part))
    return err;
  pending.amount = {};
  pending.agent_tasks = 0;
  for (const auto& launch : part.launches()) {
    auto needs = can_launch(state, owner, place, launch, pending);
    if (!needs)
      return std::move(needs.error());
    const auto& task = launch.tasks(0);
    if (launch.has_group_executor() || task.has_executor_id()
        || !task.has_gang())
      return fail(errc::invalid_argument,
                  "a gang consists of commands with ranks");
    pending.amount += needs->sum;
    pending.tasks.insert(id_of<task_id>(task.task_id()));
    ++pending.agent_tasks;
  }
  return check_role_name(part.role());
}

} // namespace

status cluster_applier::on(const cluster::GangAccepted& what) {
  pending_launches pending;
  std::set<std::string> agents;
  for (const auto& part : what.parts()) {
    if (!agents.insert(part.agent_id().value()).second
        || !part.operations().empty()
        || part.framework_id().value() != what.parts(0).framework_id().value())
      return fail(
        errc::invalid_argument,
        "a gang has one framework, one part for each agent, and no operations");
    if (auto err = check_gang_part(state_, part, pending))
      return err;
  }
  for (const auto& part : what.parts())
    for (int i = 0; i < part.launches_size(); ++i)
      launch(framework(part.framework_id()), agent(part.agent_id()), part, i);
  return {};
}

void cluster_applier::review_gang(const task_record& task) {
  if (task.state == v1::TASK_UNREACHABLE
      || (task.terminal() && task.state != v1::TASK_FINISHED))
    break_gang(task, session::KillCause::GANG,
               "rank " + std::to_string(task.gang->rank()) + " of its gang is "
                 + v1::TaskState_Name(task.state));
}

void cluster_applier::break_gang(const task_record& task,
                                 session::KillCause::Kind kind,
                                 std::string_view message) {
  auto& owner = *task.framework;
  const auto& id = task.gang->id();
  auto& cause = owner.gangs.at(id).broken;
  if (cause)
    return;
  cause.emplace().set_kind(kind);
  cause->set_message(std::string{cut_text(message, kill_message_bytes)});
  changes_.put(state_keys::of_gang(owner.id, id),
               stable_bytes(to_stored(owner.id, id, *cause)));
  out_.broken_gangs.emplace_back(owner.id, id);
}

void cluster_applier::leave_gang(const task_record& task) {
  auto& owner = *task.framework;
  auto& gang = owner.gangs.at(task.gang->id());
  gang.tasks.erase(*task.id);
  if (!gang.tasks.empty())
    return;
  if (gang.broken)
    changes_.erase(state_keys::of_gang(owner.id, task.gang->id()));
  owner.gangs.erase(task.gang->id());
}

} // namespace agora
