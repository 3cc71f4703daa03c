// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/job/definitions.pb.h"

namespace agora::jobs {

using service::findings;

/// In JSON, `retries: unlimited`.
inline constexpr uint32_t unlimited_retries = 2'000'000'000;

/// The default of `atMostOnce`. A job without retries has not said that it may
/// run twice. Preemptible jobs and gangs expect to be repeated, backups set the
/// key themselves, and Chronos and Metronome repeat a lost task.
bool is_at_most_once_by_default(const Job& job);

/// Reads and validates a job. Unknown keys and null values are errors.
/// @param path The job's place in the request: "", or "/(2)" in a list.
Job read_job(json_value definition, const std::string& path, findings& found);

/// All keys, with their defaults.
json_value write_job(const Job& job);

/// The keys that differ from their defaults. Reading it gives the same job.
json_value short_form(const Job& job);

/// Whether two definitions mean the same.
bool is_same_job(const Job& one, const Job& other);

} // namespace agora::jobs
