// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/schedule/schedule.hpp"

#include "agora/job/definitions.pb.h"

namespace agora::jobs {

/// The planned times of a job. It fails for a stored job too, if this machine
/// lacks its zone.
/// @param since When the schedule was set; see schedule::parse_repeat.
result<schedule> schedule_of(const Schedule& defined, timestamp since);

} // namespace agora::jobs
