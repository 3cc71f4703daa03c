// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/adapter/job_translation.hpp"

namespace agora::jobs {

/// Metronome's "prod.backup" is the job "/prod/backup".
std::string from_metronome_id(std::string id);
std::string to_metronome_id(const std::string& id);

/// Reads a job with its `schedules`.
/// @param stored The job that it replaces; null for a new one.
/// @param keeps_schedule Whether `schedules` gives way to the stored schedule.
translated_job read_metronome_job(const json_value& spec, const Job* stored,
                                  bool keeps_schedule, findings& found);

/// `stored` with another schedule.
Job with_metronome_schedule(const Job& stored, const json_value& spec,
                            findings& found);
Job without_metronome_schedule(Job stored);

/// Without `schedules`. Keys that Metronome gained after its first release are
/// left out at their defaults, because dcos-metronome fails on them.
json_value write_metronome_job(const Job& job);

/// Without `nextRunAt`. Null unless the job has a cron expression.
json_value write_metronome_schedule(const Job& job);

} // namespace agora::jobs
