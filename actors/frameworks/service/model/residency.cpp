// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/residency.hpp"

#include "actors/frameworks/definition/shared_volumes.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/tag_codec.hpp"

namespace agora::service {

std::string volume_id_of(const std::string& reservation, int index) {
  return reservation + "." + std::to_string(index);
}

std::vector<std::string> volume_ids_of(const App& app,
                                       const std::string& reservation) {
  auto ids = shared_volumes_of(app);
  for (auto& id : ids)
    id = persistence_id_of(id);
  for (int i = 0; i < app.container().volumes_size(); ++i)
    ids.push_back(volume_id_of(reservation, i));
  return ids;
}

uint32_t reserved_size(const ReservationRecord& record, const std::string& id,
                       int index) {
  auto volume = volume_id_of(id, index);
  for (const auto& part : record.resources())
    if (part.disk().persistence().id() == volume)
      return static_cast<uint32_t>(part.scalar().value());
  return 0;
}

void set_volume_size(Spec& spec, int index, uint32_t mib) {
  auto& volume
    = *spec.mutable_app()->mutable_container()->mutable_volumes(index);
  volume.mutable_persistent()->set_size(mib);
  if (spec.has_pod())
    for (auto& one : *spec.mutable_pod()->mutable_volumes())
      if (one.name() == volume.container_path())
        one.mutable_persistent()->set_size(mib);
}

void set_place(ReservationRecord& record, const v1::Offer& offer) {
  auto& place = *record.mutable_place() = offer;
  place.clear_resources();
  place.clear_executor_ids();
  place.clear_freed_ports();
  place.clear_demand();
  place.clear_demand_tasks();
  if (place.has_features())
    place.mutable_features()->clear_missing();
}

void keep_disk_volumes(ReservationRecord& record) {
  if (record.resources().empty())
    return;
  record.clear_disk_volumes();
  for (const auto& part : record.resources())
    if (part.disk().has_persistence())
      *record.add_disk_volumes() = part;
}

resource_tag kept_disk_volume(const ReservationRecord& record,
                              const std::string& volume) {
  for (const auto& tag : volumes_in(record.disk_volumes()))
    if (tag.volume()->id == volume)
      return tag;
  return {};
}

} // namespace agora::service
