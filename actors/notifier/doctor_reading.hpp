// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/notify/message_planner.hpp"

#include "agora/doctor/snapshot.pb.h"

namespace agora::notify {

/// The doctor's warnings about `seen`, and what it could not examine there.
reading reading_of(doctor::Snapshot seen, int64_t at_ns);

/// Adds the findings of a scheduler or a drill that no other kind of
/// notification tells. A tenant's scheduler can only alarm its own channels and
/// those above it.
void add_scheduler_findings(const std::string& tenant,
                            const doctor::Diagnosis& found, reading& out);

} // namespace agora::notify
