// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

// An orphan is an instance that was launched after the backup that the cluster
// was restored from. recovery/ finds and adopts them.

namespace agora::service {

/// Has each task of a launch carry the records of its instance, which a backup
/// from before the launch lacks.
void add_recovery_data(v1::Offer::Operation& launch, const service_table& table,
                       const Spec& spec, const InstanceRecord& record);

/// Takes from `wanted` what an inferred definition cannot tell, and what a
/// deployment may not change.
App complete_inferred(const Spec& inferred, const App& wanted);

size_t count_orphans(const service_entry& service);

/// In a service with orphans: the configuration of a canary that still runs
/// beside the old version. The restore has lost what was known about it.
std::optional<timestamp> unjudged_config(const service_entry& service);

/// The newest version that works in a service with orphans; null in any other.
/// An unjudged one does not count.
const Spec* orphan_spec(const service_entry& service);

/// The least `instances` at which none would be killed as surplus.
/// @param only_own Leaves out the instances of other configurations.
uint32_t instances_to_keep(const service_entry& service, const Spec& spec,
                           bool only_own = false);

/// orphan_spec(), with as many instances as run.
std::optional<Spec> running_version(const service_entry& service);

inline std::string adopt_first_text(const std::string& id) {
  return "'" + id
         + "' has instances that are newer than the restored backup; "
           "run `agora orphans adopt` first";
}

} // namespace agora::service
