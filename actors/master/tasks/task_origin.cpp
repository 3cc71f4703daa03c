// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/task_origin.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "runtime/resources/lent_room.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/security/crypto.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/rules/orphan_rules.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace agora {

namespace {

std::string sign_origin(const cluster_key& signer, const agent_id& agent,
                        const task_key& key, const std::string& recovery_data,
                        const std::string& facts) {
  std::string digests;
  for (const auto* part : {&agent.text(), &key.framework.text(),
                           &key.task.text(), &recovery_data, &facts})
    digests += sha256_of(*part);
  return hmac_sha256(hmac_sha256(signer.token_key(), "task origin"), digests);
}

/// What its parent and the master need to run a tenant as before.
void describe_tenant(const cluster_state& state, const std::string& task_role,
                     cluster::FrameworkRecovered& tenant) {
  auto& lineage = *tenant.mutable_lineage();
  const auto* scheduler
    = state.find_task({id_of<framework_id>(lineage.parent_id()),
                       id_of<task_id>(lineage.scheduler_task())});
  v1::TaskInfo info;
  if (scheduler != nullptr && scheduler->task_info.size() <= origin_part_bytes)
    info.ParseFromString(scheduler->task_info);
  lineage.set_recovery_data(info.recovery_data());
  const auto& role = lineage.declaration().role();
  // The first, without a role, is what it inherits.
  (*tenant.add_policies() = effective_policy(state, parent_role(role)))
    .clear_role();
  size_t bytes = 0;
  for (const auto& entry :
       state.access().range(std::string{access_keys::policies} + role))
    if (const auto& policy = entry.second.policy();
        is_within_role(policy.role(), role)
        && (bytes < origin_part_bytes
            || is_within_role(task_role, policy.role())))
      bytes += (*tenant.add_policies() = policy).ByteSizeLong();
}

/// An origin from before version 13 lacks a tenant's policies, and those that
/// it would inherit may allow more. So it gets only the user that its task has.
void assume_strict_policy(const master_context& context,
                          const std::string& task_role, const std::string& user,
                          cluster::FrameworkRecovered& tenant) {
  tenant.mutable_lineage()->set_recovery_data("");
  tenant.add_policies();
  const auto& authority = context.settings.authority;
  if (!authority)
    return;
  std::map<std::string, std::string> users{
    {tenant.lineage().declaration().role(),
     authority->settings().default_user}};
  if (!user.empty())
    users[task_role] = user;
  for (const auto& [role, name] : users) {
    auto& policy = *tenant.add_policies();
    policy.set_role(role);
    policy.add_users(name);
  }
}

/// Only the reservations of a task without an origin tell its role.
std::string likely_role(const framework_record* framework,
                        const v1::TaskInfo& info) {
  if (auto amount = resources_from_wire(info.resources()))
    if (auto own = resources_to_wire(converted_part(*amount)); !own.empty())
      return own.begin()->reservations().rbegin()->role();
  if (framework != nullptr && framework->lineage)
    return framework->lineage->declaration().role();
  return framework != nullptr && framework->info.roles_size() > 0
           ? framework->info.roles(0)
           : "*";
}

void add_frameworks(const cluster_state& state, const framework_record& last,
                    cluster::TaskOrigin::Facts& facts) {
  if (last.lineage)
    add_frameworks(
      state,
      *state.find_framework(id_of<framework_id>(last.lineage->parent_id())),
      facts);
  // Any other would end at its failover timeout, and its tasks with it.
  if (!last.is_long_lived())
    return;
  auto& added = *facts.add_frameworks();
  *added.mutable_info() = last.info;
  // A root may have one of these for each of its many tenants.
  auto& roles = *added.mutable_info()->mutable_roles();
  roles.erase(std::remove_if(roles.begin(), roles.end(), is_scheduler_role),
              roles.end());
  added.set_key(last.key);
  if (last.lineage)
    *added.mutable_lineage() = *last.lineage;
  if (added.lineage().declaration().has_tenancy())
    describe_tenant(state, facts.role(), added);
}

std::string reservation_key(const v1::Resource& part) {
  return part.reservations().empty()
           ? std::string{}
           : part.reservations().rbegin()->SerializeAsString();
}

/// The agent's total has the whole of each reservation, and each volume as it
/// was created rather than as this task mounts it.
void add_reservations(const task_record& task,
                      cluster::TaskOrigin::Facts& facts) {
  std::set<std::string> used;
  for (const auto& part : resources_to_wire(converted_part(task.amount)))
    used.insert(reservation_key(part));
  for (auto& part : resources_to_wire(converted_part(task.agent->total)))
    if (used.contains(reservation_key(part)))
      *facts.add_converted() = std::move(part);
}

cluster::TaskOrigin::Facts facts_of(const cluster_state& state,
                                    const task_record& task,
                                    const proposed_launch& launch) {
  cluster::TaskOrigin::Facts facts;
  facts.set_role(task.role.text());
  add_frameworks(state, *task.framework, facts);
  if (launch.group_executor)
    *facts.mutable_group_executor() = *launch.group_executor;
  if (task.amount.has_reservations())
    add_reservations(task, facts);
  for (const auto& volume : volumes_of(task.agent->total))
    facts.add_volumes(volume_checksum(volume));
  return facts;
}

/// A volume may have grown between the backup and the orphan's launch. With two
/// sizes it would count as two volumes with one id, which the log rejects.
void use_logged_sizes(const agent_record& agent, cluster::TaskAdopted& orphan) {
  auto& task = *orphan.mutable_task();
  for (auto* list :
       {task.mutable_resources(), task.mutable_executor_resources(),
        orphan.mutable_converted()})
    for (auto& part : *list) {
      auto tag = tag_from_wire(part);
      if (!tag || tag->volume() == nullptr)
        continue;
      auto known = find_volume_in(agent.total, tag->role(), tag->volume()->id);
      if (!known.empty() && known.with_volume({}) == tag->with_volume({}))
        part.mutable_scalar()->set_value(known.volume()->size.to_double());
    }
}

} // namespace

void stamp_origins(const master_context& context, const framework_id& framework,
                   proposed_launch& launch) {
  for (auto& info : launch.tasks) {
    info.clear_origin();
    if (!info.has_recovery_data())
      continue;
    const task_key key{framework, id_of<task_id>(info.task_id())};
    const auto* task = context.state.find_task(key);
    if (task == nullptr)
      continue;
    cluster::TaskOrigin origin;
    origin.set_facts(
      facts_of(context.state, *task, launch).SerializeAsString());
    if (const auto& authority = context.settings.authority)
      origin.set_signature(sign_origin(authority->key(), task->agent->id, key,
                                       info.recovery_data(), origin.facts()));
    info.set_origin(origin.SerializeAsString());
  }
}

std::optional<cluster::TaskOrigin::Facts>
read_origin(const master_context& context, const agent_id& agent,
            const session::HeldTask& held) {
  cluster::TaskOrigin origin;
  cluster::TaskOrigin::Facts facts;
  if (!held.info().has_origin() || !origin.ParseFromString(held.info().origin())
      || origin.facts().size() > 2 * description_bytes_limit
      || !facts.ParseFromString(origin.facts()))
    return std::nullopt;
  const auto& authority = context.settings.authority;
  if (!authority)
    return facts;
  const task_key key{id_of<framework_id>(held.framework_id()),
                     id_of<task_id>(held.task_id())};
  // A backup that lacks the task has the key that signed it, or an older one.
  for (const auto* signer : authority->keys().accepted())
    if (is_same_secret(sign_origin(*signer, agent, key,
                                   held.info().recovery_data(), origin.facts()),
                       origin.signature()))
      return facts;
  return std::nullopt;
}

cluster::Entry make_recovery(const master_context& context,
                             const cluster::FrameworkRecovered& framework,
                             const std::string& role,
                             const v1::TaskInfo& task) {
  cluster::Entry entry;
  auto& recovered = *entry.mutable_framework_recovered() = framework;
  if (!framework.lineage().declaration().has_tenancy())
    return entry;
  if (!framework.lineage().has_recovery_data())
    assume_strict_policy(context, role, task.command().user(), recovered);
  if (const auto& authority = context.settings.authority;
      authority && !recovered.policies().empty()
      && recovered.policies(0).users().empty())
    recovered.mutable_policies(0)->add_users(
      authority->settings().default_user);
  return entry;
}

result<cluster::Entry> make_adoption(const master_context& context,
                                     const agent_id& agent,
                                     const session::HeldTask& held,
                                     cluster::OrphanState state) {
  auto origin = read_origin(context, agent, held);
  auto facts = origin.value_or(cluster::TaskOrigin::Facts{});
  auto info = held.info();
  info.clear_origin();
  if (!origin)
    info.clear_recovery_data();
  if (info.has_gang())
    info.set_origin(""); // See is_adopted_rank.
  cluster::Entry entry;
  auto& adopted = *entry.mutable_task_adopted();
  copy_id(adopted.mutable_framework_id(), held.framework_id());
  adopted.mutable_agent_id()->set_value(agent.text());
  auto& task = *adopted.mutable_task();
  copy_id(task.mutable_task_id(), held.task_id());
  task.set_name(info.name());
  task.set_task_info(info.SerializeAsString());
  *task.mutable_resources() = info.resources();
  copy_terms(info, task);
  if (const auto& executor
      = info.has_executor() ? info.executor() : facts.group_executor();
      executor.has_executor_id()) {
    copy_id(task.mutable_executor_id(), executor.executor_id());
    *task.mutable_executor_resources() = executor.resources();
  } else if (!origin && held.has_executor_id()) {
    copy_id(task.mutable_executor_id(), held.executor_id());
  }
  if (info.preemptible().on_lent_room())
    for (const auto* name : {"cpus", "mem"}) {
      mark_lent(*task.mutable_resources(), name);
      mark_lent(*task.mutable_executor_resources(), name);
    }
  if (held.has_launch_id())
    set_wire(adopted.mutable_launch_id(), launch_id_of(held.launch_id()));
  *adopted.mutable_status() = held.latest_status();
  adopted.mutable_status()->clear_uuid();
  const auto* framework
    = context.state.find_framework(id_of<framework_id>(held.framework_id()));
  adopted.set_role(origin ? facts.role() : likely_role(framework, info));
  if (context.own_epoch.generation > 1) {
    adopted.set_displaces(true);
    *adopted.mutable_kept_volumes() = facts.volumes();
  }
  adopted.set_orphan(state);
  *adopted.mutable_converted() = facts.converted();
  if (const auto* place = context.state.find_agent(agent))
    use_logged_sizes(*place, adopted);
  if (entry.ByteSizeLong() > entry_bytes_limit)
    return fail(errc::too_large,
                "the task's description and status are too large for the log");
  return entry;
}

bool is_adopted_rank(const task_record& task) {
  v1::TaskInfo info;
  return task.gang && info.ParseFromString(task.task_info) && info.has_origin();
}

} // namespace agora
