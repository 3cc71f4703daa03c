// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/residency.hpp"

#include "runtime/resources/tag_codec.hpp"

namespace agora::service {

std::string volume_id_of(const std::string& reservation, int index) {
  return reservation + "." + std::to_string(index);
}

void keep_disk_volumes(ReservationRecord& record) {
  auto is_on_disk = [](const v1::Resource& part) {
    return part.disk().has_source() && part.disk().has_persistence();
  };
  if (record.disk_volumes().empty())
    for (const auto& part : record.resources())
      if (is_on_disk(part))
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
