// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/preparation/backup_planner.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/service/codec/backup_key.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/preparation/trial_task.hpp"
#include "actors/frameworks/service/state/lost_data.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/resources/named_volumes.hpp"

namespace agora::service {

namespace {

using v1::VolumeWork;

std::map<uint32_t, std::string>
reservations_by_number(const service_table& table, const std::string& app) {
  std::map<uint32_t, std::string> ids;
  // After a restore of the cluster, a suspended one may have an active one's
  // number.
  for (auto state : {ReservationRecord::ACTIVE, ReservationRecord::SUSPENDED})
    for (const auto& id : table.reservations_of(app))
      if (const auto& one = table.reservations.at(id);
          one.state() == state && (one.has_number() || one.has_backup_number()))
        ids.emplace(one.has_number() ? one.number() : one.backup_number(), id);
  return ids;
}

/// Its name comes from its path, which another app or cluster can have too.
void add_backed_volume(BackupJob& job, const std::string& path,
                       const std::string& id) {
  auto name = join_words(split_words(path, "/"), "-");
  for (auto& letter : name)
    if (!is_token({&letter, 1}, "-_.", 1))
      letter = '_';
  auto& volume = *job.mutable_work()->add_volumes();
  volume.set_name(name);
  volume.set_role(job.app().role());
  volume.set_persistence_id(id);
}

BackupJob common_backup_job(const service_context& context, const App& app) {
  BackupJob job;
  job.mutable_app()->set_role(app.role());
  if (!app.user().empty())
    job.mutable_app()->set_user(app.user());
  const auto& rule = *job.mutable_app()->mutable_backup() = app.backup();
  auto& work = *job.mutable_work();
  work.set_tenant(context.table.scope.path);
  work.set_app(app.id());
  work.set_app_has_image(has_image(app));
  if (rule.has_command())
    work.set_form(VolumeWork::COMMAND);
  else if (rule.files() == "stopped")
    work.set_form(VolumeWork::STOPPED);
  else if (rule.files() == "snapshot")
    work.set_form(VolumeWork::SNAPSHOT);
  // Without a form, the agent chooses a consistent one that its disk allows.
  else if (rule.files() == "live")
    work.set_form(VolumeWork::LIVE);
  return job;
}

void aim_at_reservation(BackupJob& job, const service_table& table,
                        const App& app, const std::string& id) {
  // Even without a reservation, or a dump would be restored without a transfer.
  int index = 0;
  for (const auto& volume : app.container().volumes())
    add_backed_volume(job, volume.container_path(), volume_id_of(id, index++));
  if (id.empty())
    return job.set_obstacle("waits for the volumes of " + app.id());
  const auto& record = table.reservations.at(id);
  // An added volume exists only from the instance's next start.
  for (--index; index > 0 && is_added_volume(record, index)
                && reserved_size(record, id, index) == 0;
       --index)
    job.mutable_work()->mutable_volumes()->RemoveLast();
  job.set_agent(record.place().agent_id().value());
  *job.mutable_lineages() = record.lost_lineages();
  job.add_lineages(lineage_of_reservation(id));
  if (record.resources().empty() || record.restoring() || record.awaits_data())
    job.set_obstacle("waits for the data of " + app.id());
  else
    job.mutable_work()->set_lineage(lineage_of_reservation(id));
}

void aim_at_task(BackupJob& job, const service_context& context,
                 const service_entry& service, const std::string& reservation) {
  for (const auto& [id, one] : service.instances)
    if (one.is_available() && one.record.reservation() == reservation) {
      job.set_agent(one.record.agent_id());
      auto& work = *job.mutable_work();
      work.mutable_framework_id()->set_value(context.framework_id);
      work.mutable_task_id()->set_value(task_id_of(id, one.record.tasks(0)));
      return;
    }
  job.set_obstacle("waits for app " + service.id);
}

void add_instance_jobs(LinkRequest& plan, const BackupJob& data) {
  const auto& rule = data.app().backup();
  auto add = [&](VolumeWork::Type type, const char* name) -> VolumeWork& {
    auto& job = *plan.add_backups() = data;
    job.set_id(
      backup_jobs::id_of(data.work().app(), name, data.work().instance()));
    job.mutable_work()->set_type(type);
    // A restore must work when the app does not.
    if (type == VolumeWork::RESTORE) {
      job.clear_obstacle();
      job.mutable_work()->clear_framework_id();
      job.mutable_work()->clear_task_id();
    }
    return *job.mutable_work();
  };
  auto& backup = add(VolumeWork::BACKUP, backup_jobs::backup);
  backup.set_keep(rule.keep());
  if (rule.has_command())
    backup.set_command(rule.command());
  auto loads = restore_command_of(rule);
  if (!rule.has_command() || !loads.empty())
    add(VolumeWork::RESTORE, backup_jobs::restore);
  if (!loads.empty())
    add(VolumeWork::FEED, backup_jobs::load).set_command(loads);
}

void add_trial_job(LinkRequest& plan, const BackupJob& data, const App& app,
                   App copy) {
  auto& job = *plan.add_backups() = data;
  job.set_id(
    backup_jobs::id_of(app.id(), backup_jobs::verify, data.work().instance()));
  *job.mutable_copy() = std::move(copy);
  auto& work = *job.mutable_work();
  work.set_type(VolumeWork::VERIFY);
  work.set_command(trial_command(app));
  for (int i = 0; i < work.volumes_size(); ++i)
    work.mutable_volumes(i)->set_container_path(
      is_resident(app) ? app.container().volumes(i).container_path()
                       : shared_link_of(app, job.named_volumes(i)).path);
}

} // namespace

void number_reservations(service_table& table, const service_entry& service) {
  if (!service.record.target().app().has_backup())
    return;
  auto taken = reservations_by_number(table, service.id);
  uint32_t next = 0;
  for (const auto& id : table.reservations_of(service.id)) {
    auto& one = table.reservations.at(id);
    if (one.state() == ReservationRecord::RELEASING || one.has_number()
        || (one.has_backup_number() && taken.at(one.backup_number()) == id))
      continue;
    while (taken.contains(next))
      ++next;
    one.set_backup_number(next++);
    table.save_reservation(id);
  }
}

LinkRequest plan_backups(const service_context& context,
                         const service_entry& service) {
  LinkRequest plan;
  const auto& app = service.record.target().app();
  if (!app.has_backup())
    return plan;
  const auto common = common_backup_job(context, app);
  auto& list = *plan.add_backups() = common;
  list.set_id(app.id() + backup_jobs::list);
  list.mutable_work()->set_type(VolumeWork::LIST);
  // That agent reaches the repository, which may be one of its directories.
  for (const auto& [id, one] : service.instances)
    if (one.is_running() && !one.is_unknown() && !one.leaving)
      list.set_agent(one.record.agent_id());
  auto places = reservations_by_number(context.table, app.id());
  // An instance that has lost its reservation keeps its jobs and their history.
  size_t count = is_resident(app) ? app.instances() : 1;
  for (const auto& [number, id] : places)
    if (!service.record.lost_data().empty()
        && context.table.reservations.at(id).state()
             == ReservationRecord::SUSPENDED)
      ++count;
  for (uint32_t number = 0; places.size() < count; ++number)
    places.try_emplace(number);
  for (const auto& [number, reservation] : places) {
    // A dump of an instance that is scaled away would wait forever.
    if (app.instances() > 0 && !reservation.empty()
        && context.table.reservations.at(reservation).state()
             == ReservationRecord::SUSPENDED)
      continue;
    auto data = common;
    data.mutable_work()->set_instance(std::to_string(number));
    if (is_resident(app))
      aim_at_reservation(data, context.table, app, reservation);
    for (const auto& [name, path] : written_shared_volumes(app)) {
      add_backed_volume(data, path, persistence_id_of(name));
      data.add_named_volumes(name);
    }
    if (app.instances() == 0) {
      data.mutable_app()->mutable_backup()->clear_schedule();
      data.mutable_app()->mutable_backup()->clear_verify();
    }
    data.set_is_idle(app.instances() == 0 || service.record.has_asleep_since());
    if (app.backup().has_verify())
      add_trial_job(
        plan, data, app,
        copy_for_trial(context.table, service.record.target(), number));
    if (app.backup().has_command())
      aim_at_task(data, context, service, reservation);
    add_instance_jobs(plan, data);
  }
  return plan;
}

} // namespace agora::service
