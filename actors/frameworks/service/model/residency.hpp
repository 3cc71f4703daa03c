// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resource_tag.hpp"

#include "agora/service/state.pb.h"

namespace agora::service {

/// The role of a resident service that names none: nothing can be reserved for
/// "*".
inline constexpr auto default_resident_role = "services";

/// Whether its instances have persistent volumes, and so stay on their agents.
inline bool is_resident(const App& app) {
  return !app.container().volumes().empty();
}

/// Where a persistent volume is linked in the sandbox of a pod's container.
inline const std::string& link_of(const Container::VolumeMount& mount) {
  return mount.mount_path().starts_with('/') ? mount.name()
                                             : mount.mount_path();
}

/// The id of a reservation's volume, by its place in the stored definition. A
/// volume keeps that place for life; see deployment/volume_changes.hpp.
std::string volume_id_of(const std::string& reservation, int index);

/// The persistence ids of all local volumes that an instance mounts.
/// @param reservation Ignored unless the app is resident.
std::vector<std::string> volume_ids_of(const App& app,
                                       const std::string& reservation);

/// The size in MiB of the volume `index` of the reservation `id`; 0 if the
/// record's resources lack it.
uint32_t reserved_size(const ReservationRecord& record, const std::string& id,
                       int index);

/// Whether the volume `index` was added after the last instance ran there.
inline bool is_added_volume(const ReservationRecord& record, int index) {
  return record.has_used_volumes()
         && index >= static_cast<int>(record.used_volumes());
}

/// Sets the size of a persistent volume, in both forms of a pod.
void set_volume_size(Spec& spec, int index, uint32_t mib);

/// Sets the record's `place` to the agent of `offer`.
void set_place(ReservationRecord& record, const v1::Offer& offer);

/// Notes each volume's disk and size in `disk_volumes`, before the record's
/// resources are cleared. Up to 0.24, those on the root disk were left out.
void keep_disk_volumes(ReservationRecord& record);

/// The volume with this id among `disk_volumes`; else the empty tag.
resource_tag kept_disk_volume(const ReservationRecord& record,
                              const std::string& volume);

} // namespace agora::service
