// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/notify/message_planner.hpp"

#include "agora/doctor/snapshot.pb.h"

namespace agora::notify {

/// The doctor's warnings about `seen`, and what it could not examine there.
reading reading_of(doctor::Snapshot seen, int64_t at_ns);

} // namespace agora::notify
