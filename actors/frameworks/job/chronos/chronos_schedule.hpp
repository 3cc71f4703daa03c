// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/model/job_schedule.hpp"

// Chronos rewrites a repeat as its times pass. Agora keeps it as it is.

namespace agora::jobs {

/// Chronos' `scheduleTimeZone` replaces the offset, and keeps the reading.
std::string without_start_offset(std::string repeat);

/// The repeat as Chronos shows it: with the count and the first of the times
/// after `now`. Empty for a schedule without a repeat.
/// @param since As for schedule_of.
std::string remaining_repeat(const Schedule& defined, timestamp since,
                             timestamp now);

/// Makes a valid repeat begin anew, as each submission to Chronos does.
/// Version 3 runs a job at once whose start has passed, and counts only that
/// run. Version 2 counts every time, and runs the last one within `epsilon`.
/// @returns whether a run is due for a time that has passed.
bool restart_repeat(Schedule& defined, timestamp now, bool is_version_3);

} // namespace agora::jobs
