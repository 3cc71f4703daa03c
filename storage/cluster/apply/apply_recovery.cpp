// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/check.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/apply/cluster_applier.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/rules/nesting_rules.hpp"

// The entries that follow a restore from an older backup.

namespace agora {

namespace {

status check_lost(const cluster_state& state,
                  const cluster::FrameworkRecovered& what) {
  const auto& id = what.info().id().value();
  if (auto err = check_object_id("framework_id", id))
    return err;
  if (state.find_framework(framework_id{id}) != nullptr
      || (!what.key().empty()
          && find_keyed_framework(state, what.key()) != nullptr))
    return fail(errc::already_exists, "its id or its key is taken");
  return can_subscribe(state, {});
}

result<child_plan> plan_lost_child(const cluster_state& state,
                                   const v1::Lineage& lineage) {
  const auto* parent
    = state.find_framework(id_of<framework_id>(lineage.parent_id()));
  if (parent == nullptr
      || parent->children.contains(lineage.declaration().name()))
    return fail(errc::conflict, "its parent is missing, or its name is taken");
  cluster::ChildSet change;
  *change.mutable_parent_id() = lineage.parent_id();
  change.set_incarnation(parent->incarnation);
  *change.mutable_child() = lineage.declaration();
  // The agents that back its guarantees may not have attached yet.
  change.set_force(true);
  return plan_child(state, change);
}

} // namespace

status cluster_applier::on(const cluster::OrphanResolved& what) {
  auto* task = find_task(what.framework_id(), what.task_id());
  if (task == nullptr || task->framework->orphans.erase(*task->id) == 0)
    return fail(errc::not_found,
                "task " + what.task_id().value() + " is no orphan");
  if (what.orphan() != cluster::NO_ORPHAN)
    task->framework->orphans[*task->id] = what.orphan();
  store_state(*task);
  return {};
}

status cluster_applier::on(const cluster::FrameworkRecovered& what) {
  if (auto err = check_lost(state_, what))
    return err;
  auto plan = what.has_lineage() ? plan_lost_child(state_, what.lineage())
                                 : result<child_plan>{child_plan{}};
  if (!plan)
    return std::move(plan.error());
  auto& which = create_framework(id_of<framework_id>(what.info().id()));
  which.info = what.info();
  which.key = what.key();
  which.partition_aware = is_partition_aware(which.info);
  // It has had a scheduler: a parent removes an unknown child that had none.
  which.incarnation = 1;
  which.schedulers = 1;
  which.state = cluster::FRAMEWORK_DISCONNECTED;
  which.state_since_ns = out_.time_ns;
  out_.disconnected = which.id;
  if (what.has_lineage()) {
    which.lineage = std::move(plan->lineage);
    framework(what.lineage().parent_id())
      .children[what.lineage().declaration().name()]
      = &which;
  }
  store(which);
  for (auto& [role, config] : plan->roles)
    AGORA_CHECK(!configure(role, std::move(config)));
  return {};
}

} // namespace agora
