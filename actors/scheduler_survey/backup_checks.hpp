// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include "agora/doctor/reports.pb.h"
#include "agora/session/sharing.pb.h"

namespace agora::doctor {

/// Names the volumes of apps that lack a recent backup. The master knows the
/// last one, and only the schedulers know which are planned.
/// @param users From GET /agora/volume-users.
void examine_backups(const session::VolumeList& list, const json_array& users,
                     int64_t now_ms, Diagnosis& out);

} // namespace agora::doctor
