// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"

// A volume's id is made of its index in the stored definition. So whatever the
// order in a file, a volume keeps its index, and new ones are appended. A
// volume that may hold data is never removed: a rollback keeps it as a spare.

namespace agora::service {

/// Puts the persistent volumes of `after` into the order of `before`, and
/// refuses what would drop data.
/// @param version Of the change.
void carry_volumes(const service_table& table, const Spec& before, Spec& after,
                   timestamp version, findings& found);

/// Tells added volumes from lost ones, which must not be made anew. Call it
/// before `after` becomes the target.
void note_added_volumes(service_table& table, const Spec& after);

/// Gives `spec` the sizes of the volumes of `other`.
void copy_volume_sizes(const Spec& other, Spec& spec);

bool has_same_volume_sizes(const Spec& left, const Spec& right);

/// Whether a prepared change only resizes volumes, and may replace the
/// deployments that lock it. Those may be stuck on the very sizes.
bool only_resizes(const service_change& change, const service_table& table);

/// Gives the target the volumes that its first instance has found missing. It
/// stays the same version, so its deployment goes on.
/// @returns false if that instance's end is a failure.
bool take_image_volumes(service_table& table, service_entry& service,
                        timestamp config, const v1::TaskCause& cause);

} // namespace agora::service
