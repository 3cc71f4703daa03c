// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/offers/accept_planner.hpp"

namespace agora {

/// Holds a task's VolumeWork to the volumes, tasks and transfers of its own
/// role and agent, and fills in the volumes' resources.
/// @returns errc::conflict if the same task may be valid later.
status resolve_volume_work(const cluster_state& state,
                           const accept_request& request, v1::TaskInfo& task);

/// Sets TaskInfo.volume_data.
void name_volume_data(const cluster_state& state, const accept_request& request,
                      v1::TaskInfo& task);

} // namespace agora
