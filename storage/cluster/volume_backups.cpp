// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/volume_backups.hpp"

#include "runtime/resources/reservations.hpp"
#include "storage/cluster/volume_data.hpp"

namespace agora {

namespace {

void add_backup(std::vector<cluster::VolumeBackup>& to, std::string_view role,
                const std::string& id, int64_t ended_ns) {
  if (ended_ns == 0)
    return;
  auto& one = to.emplace_back();
  one.set_role(std::string{role});
  one.set_id(id);
  one.set_ended_ns(ended_ns);
}

void add_backups(const agent_record& from, const resources& volumes,
                 std::vector<cluster::VolumeBackup>& to) {
  if (!from.backups.empty())
    for (const auto& tag : volumes_of(volumes))
      add_backup(to, tag.role(), tag.volume()->id, last_backup_of(from, tag));
}

} // namespace

int64_t last_backup_of(const agent_record& agent, const resource_tag& volume) {
  int64_t last = 0;
  for (const auto& one : agent.backups)
    if (one.id() == volume.volume()->id && one.role() == volume.role()
        && !one.has_retained_for())
      last = one.ended_ns();
  return last;
}

bool is_backup_unknown(const cluster_state& state, const agent_record& agent,
                       const resource_tag& volume) {
  // After a restore, the generation is its time in milliseconds.
  auto is_older = [restored = state.current_epoch().generation](int64_t ns) {
    return restored > 1 && std::cmp_less(ns / 1'000'000, restored);
  };
  const auto* data = find_volume_data(agent, volume);
  return last_backup_of(agent, volume) == 0
         && is_older(data != nullptr && data->since_ns() > 0
                       ? data->since_ns()
                       : agent.registered_ns);
}

bool note_backup(const task_record& task) {
  // The wire tag of TaskInfo.volume_work. Few other tasks need to be parsed.
  constexpr std::string_view work_tag = "\x92\x3f";
  static_assert(v1::TaskInfo::kVolumeWorkFieldNumber == 1010);
  if (!task.agent->total.has_reservations()
      || task.task_info.find(work_tag) == std::string::npos)
    return false;
  v1::TaskInfo info;
  if (!info.ParseFromString(task.task_info)
      || info.volume_work().type() != v1::VolumeWork::BACKUP)
    return false;
  for (const auto& one : info.volume_work().volumes())
    add_backup(task.agent->backups, one.role(), one.persistence_id(),
               task.ended_ns);
  prune_backups(*task.agent);
  return true;
}

void copy_backups(const agent_record& from, agent_record& to,
                  const resources& moved) {
  add_backups(from, moved, to.backups);
}

void follow_retention(agent_record& agent,
                      const session::DestroyedVolume& request) {
  const auto& id = request.has_former_id() ? request.former_id() : request.id();
  auto is_held_by
    = [&](const cluster::VolumeBackup& backup, std::string_view owner) {
        return backup.role() == request.role() && backup.id() == id
               && backup.retained_for() == owner;
      };
  // A restore takes only the data that was retained last.
  if (!request.restores())
    std::erase_if(agent.backups, [&](const auto& backup) {
      return is_held_by(backup, request.owner());
    });
  for (auto& backup : agent.backups) {
    if (!request.restores() && is_held_by(backup, "")) {
      backup.set_retained_for(request.owner());
    } else if (request.restores() && is_held_by(backup, request.owner())) {
      backup.set_id(request.id());
      backup.clear_retained_for();
    }
  }
}

void prune_backups(agent_record& agent) {
  // The log does not learn which data is purged, so the oldest records go.
  constexpr int retained_limit = 256;
  std::vector<cluster::VolumeBackup> kept;
  std::ranges::copy_if(agent.backups, std::back_inserter(kept),
                       &cluster::VolumeBackup::has_retained_for);
  if (std::ssize(kept) > retained_limit)
    kept.erase(kept.begin(), kept.end() - retained_limit);
  add_backups(agent, agent.total, kept);
  agent.backups = std::move(kept);
}

} // namespace agora
