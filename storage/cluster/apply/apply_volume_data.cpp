// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "storage/cluster/apply/cluster_applier.hpp"
#include "storage/cluster/rules/operation_rules.hpp"
#include "storage/cluster/volume_backups.hpp"
#include "storage/cluster/volume_data.hpp"

namespace agora {

namespace {

cluster::VolumeData& data_record_of(agent_record& agent,
                                    const resource_tag& volume) {
  if (auto* found = find_volume_data(agent, volume))
    return *found;
  auto& made = agent.data.emplace_back();
  made.set_role(std::string{volume.role()});
  made.set_id(volume.volume()->id);
  return made;
}

/// Its scheduler knows of data that the log does not, as after a lost machine.
bool has_demanded_data(const task_record& task, const resource_tag& volume) {
  v1::TaskInfo info;
  info.ParseFromString(task.task_info);
  const auto& command
    = info.has_command() ? info.command() : info.executor().command();
  return command.needs_volume_data()
         && std::ranges::count(command.added_volumes(), volume.volume()->id)
              == 0;
}

} // namespace

status cluster_applier::on(const cluster::DataIdentified& what) {
  if (auto known = find_present_agent(state_, what.agent_id()); !known)
    return std::move(known.error());
  auto& place = agent(what.agent_id());
  // A late report must not give data to a new volume with the same id.
  for (const auto& one : what.volumes())
    if (auto* record = find_volume_data(place, one.role(), one.id())) {
      record->set_data_id(one.data_id());
      record->clear_is_presumed();
      record->clear_lost();
    }
  store(place);
  return {};
}

void cluster_applier::note_data_of(const task_record& task) {
  auto has_run
    = task.state == v1::TASK_RUNNING || task.state == v1::TASK_FINISHED;
  if (!state_.supports(feature::volume_data)
      || !(has_run || task.state == v1::TASK_FAILED))
    return;
  auto& place = *task.agent;
  auto volumes = volumes_of(task.amount);
  if (auto executor
      = place.executors.find({task.framework->id, task.executor_name()});
      executor != place.executors.end() && volumes.empty())
    volumes = volumes_of(executor->second.amount);
  std::erase_if(volumes, [&](const resource_tag& tag) {
    const auto* known = find_volume_data(place, tag);
    return (known != nullptr && !known->is_presumed())
           || !(has_run || has_demanded_data(task, tag));
  });
  if (volumes.empty())
    return;
  for (const auto& tag : volumes) {
    auto& record = data_record_of(place, tag);
    record.clear_is_presumed();
    record.set_since_ns(has_run ? out_.time_ns : 0);
  }
  store(place);
}

void cluster_applier::note_arrival(agent_record& place,
                                   const resources& volumes) {
  if (!state_.supports(feature::volume_data))
    return;
  for (const auto& tag : volumes_of(volumes))
    data_record_of(place, tag).set_since_ns(out_.time_ns);
  store(place);
}

void cluster_applier::review_data(agent_record& place) {
  if (!state_.supports(feature::volume_data))
    return;
  // A new volume with the id of a destroyed one must start empty.
  std::vector<cluster::VolumeData> kept;
  for (const auto& tag : volumes_of(place.total))
    if (find_volume_data(place, tag) != nullptr || take_lost_data(place, tag))
      kept.push_back(data_record_of(place, tag));
  place.data = std::move(kept);
}

bool cluster_applier::take_lost_data(agent_record& place,
                                     const resource_tag& volume) {
  if (is_for_named_volume(volume))
    for (const auto& [since, gone] : state_.gone_agents_)
      if (const auto* lost = find_volume_data(*gone, volume)) {
        auto& taken = place.data.emplace_back(*lost);
        taken.clear_is_presumed();
        taken.clear_since_ns();
        std::erase_if(gone->data, [&](const auto& one) {
          return one.id() == taken.id() && one.role() == taken.role();
        });
        store(*gone);
        return true;
      }
  return false;
}

void cluster_applier::lose_data(agent_record& gone) {
  std::vector<cluster::VolumeData> lost;
  for (const auto& tag : volumes_of(gone.total))
    if (const auto* record = find_volume_data(gone, tag);
        record != nullptr && is_for_named_volume(tag))
      *lost.emplace_back(*record).mutable_lost()
        = resources_to_wire(*resources::of("disk", tag.volume()->size, tag))
            .Get(0);
  gone.data = std::move(lost);
}

void cluster_applier::presume_data() {
  for (auto& [id, place] : state_.agents_) {
    for (const auto& tag : volumes_of(place.total))
      data_record_of(place, tag)
        .set_is_presumed(last_backup_of(place, tag) == 0);
    if (!place.data.empty())
      store(place);
  }
}

} // namespace agora
