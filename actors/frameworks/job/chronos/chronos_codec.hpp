// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/adapter/job_translation.hpp"

namespace agora::jobs {

/// Chronos' "backup" is the job "/backup". The spaces and '#' that version 2
/// allows become '_'.
std::string from_chronos_name(std::string name);
std::string chronos_name_of(const Job& job);

/// Reads a job of Chronos 2 or 3.
/// @param stored The job that it replaces; null for a new one.
translated_job read_chronos_job(const json_value& spec, const Job* stored,
                                findings& found);

/// Without what depends on the scheduler's state: `schedule`, `parents` and the
/// counters.
json_value write_chronos_job(const Job& job);

} // namespace agora::jobs
