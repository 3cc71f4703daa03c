// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "actors/mesos_api/protocol/router.hpp"

namespace agora::mesos {

/// Adds POST /api/v1/scheduler.
void add_scheduler_api(router& routes, const master_handles& node);

} // namespace agora::mesos
