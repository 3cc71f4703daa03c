// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/offers/volume_work_rules.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/container_options.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/task_states.hpp"
#include "runtime/validation/volume_work.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"
#include "storage/cluster/volume_backups.hpp"
#include "storage/cluster/volume_data.hpp"

#include <algorithm>

namespace agora {

namespace {

using v1::VolumeWork;

/// The framework's own code runs, but only on scratch copies.
status check_trial(const v1::TaskInfo& task) {
  if (task.has_executor() || !has_image(task.container())
      || task.has_health_check() || task.has_check()
      || !task.more_health_checks().empty()
      || !volumes_in(task.resources()).empty())
    return fail(errc::invalid_argument,
                "a task with VERIFY has an image, and no executor, checks or "
                "volumes among its resources");
  for (const auto& one : task.volume_work().volumes())
    if (auto bad = check_container_path(one.container_path()))
      return bad;
  return validate_volume_work(task.volume_work());
}

status check_runner(const accept_request& request, const v1::TaskInfo& task) {
  if (task.volume_work().type() == VolumeWork::VERIFY)
    return check_trial(task);
  // Each of these would run the framework's own code beside the volumes.
  if (task.has_executor() || task.has_container() || task.has_health_check()
      || task.has_check() || !task.more_health_checks().empty()
      || !task.command().uris().empty() || !task.command().init().empty()
      || !task.command().files().empty()
      || task.command().value() != volume_work_command)
    return fail(errc::invalid_argument,
                "a task with volume_work has no executor, container, checks, "
                "files or init steps, and the command: "
                  + std::string{volume_work_command});
  if (request.abilities->has_feature(backups_feature))
    return validate_volume_work(task.volume_work());
  return fail(errc::conflict, "agent " + request.agent.text()
                                + " cannot run backups: " + no_backups_advice);
}

/// What belongs to another role gets the same answer as what does not exist.
status not_of_role(const accept_request& request, const std::string& kind,
                   const std::string& name) {
  return fail(errc::not_found, "role " + request.role + " has no " + kind + " "
                                 + quoted_excerpt(name) + " on this agent");
}

status check_app_task(const cluster_state& state, const accept_request& request,
                      const VolumeWork& work) {
  const auto* app = state.find_task(
    {id_of<framework_id>(work.framework_id()), id_of<task_id>(work.task_id())});
  if (app == nullptr || is_terminal(app->state)
      || app->role.text() != request.role
      || app->agent != state.find_agent(request.agent))
    return fail(errc::conflict,
                text_of(not_of_role(request, "task", work.task_id().value())));
  return authorize(request.principal, permission::operate,
                   scope_of(app->framework->info));
}

/// The resources among which the work's volumes must be.
result<wire_resources> reachable_resources(const cluster_state& state,
                                           const accept_request& request,
                                           const VolumeWork& work) {
  auto restores = work.type() == VolumeWork::RESTORE;
  if (work.transfer().empty())
    return restores ? wire_resources{}
                    : resources_to_wire(state.find_agent(request.agent)->total);
  const auto* transfer = state.find_transfer(work.transfer());
  if (transfer == nullptr || !transfer->restores()
      || transfer->role() != request.role)
    return not_of_role(request, "restore", work.transfer());
  if (transfer->has_failure())
    return fail(errc::invalid_argument,
                "the restore was undone: " + transfer->failure());
  auto is_here = transfer->target() == request.agent.text();
  // A dump must never be fed into the old data.
  if (work.type() == VolumeWork::FEED) {
    if (!is_here || !has_switched(*transfer))
      return fail(errc::conflict, "the app does not have its new volumes yet");
  } else if (!restores || !is_here || !needs_filler(*transfer)
             || transfer->phase() != cluster::Transfer::FILLING) {
    return not_of_role(request, "open restore", work.transfer());
  }
  return transfer->to();
}

} // namespace

void name_volume_data(const cluster_state& state, const accept_request& request,
                      v1::TaskInfo& task) {
  task.clear_volume_data();
  const auto& agent = *state.find_agent(request.agent);
  if (agent.data.empty())
    return;
  for (const auto* list : {&task.resources(), &task.executor().resources()})
    for (const auto& tag : volumes_in(*list)) {
      const auto* data = find_volume_data(agent, tag);
      if (data == nullptr || data->is_presumed())
        continue;
      auto& named = *task.add_volume_data();
      named.set_key(data->id());
      named.set_value(data->data_id());
    }
}

status resolve_volume_work(const cluster_state& state,
                           const accept_request& request, v1::TaskInfo& task) {
  auto& work = *task.mutable_volume_work();
  if (auto bad = check_runner(request, task))
    return bad;
  auto pool = reachable_resources(state, request, work);
  if (!pool)
    return pool.error();
  for (auto& one : *work.mutable_volumes()) {
    auto found = std::ranges::find_if(*pool, [&](const v1::Resource& disk) {
      return disk.disk().has_persistence()
             && disk.disk().persistence().id() == one.persistence_id()
             && !disk.reservations().empty()
             && disk.reservations().rbegin()->role() == one.role();
    });
    if (found == pool->end() || one.role() != request.role)
      return not_of_role(request, "volume", one.persistence_id());
    *one.mutable_resource() = *found;
    if (work.type() != VolumeWork::BACKUP)
      continue;
    // Half a database must not become the newest backup.
    auto is_unproven
      = std::ranges::any_of(state.transfers(), [&](const auto& entry) {
          return awaits_proof(entry.second.stored)
                 && entry.second.has_volume(one.role(), one.persistence_id());
        });
    if (is_unproven
        || is_fenced(state, request.agent, one.role(), one.persistence_id()))
      return fail(errc::conflict, "its volume is being moved or restored");
    // A scheduler cannot tell a named volume from the lost one that it
    // replaces.
    if (auto tag = tag_from_wire(*found);
        tag && is_for_named_volume(*tag)
        && last_backup_of(*state.find_agent(request.agent), *tag) == 0)
      work.mutable_lineage()->push_back(backup_jobs::new_lineage_mark);
  }
  return runs_in_app(work) ? check_app_task(state, request, work) : status{};
}

} // namespace agora
