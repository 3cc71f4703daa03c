// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/model/job_validator.hpp"

namespace agora::jobs {

/// Whether a job may start although a parent has not succeeded.
inline bool handles_failure(Job::Trigger trigger) {
  return trigger == Job::FAILURE || trigger == Job::ALWAYS;
}

/// The variable that gives a job's array its size; empty if there is none.
inline const std::string& array_source_of(const Job& job) {
  return job.array().has_items_from() ? job.array().items_from()
                                      : job.array().count_from();
}

/// The variables that a run needs, and for which the job has no default.
std::vector<std::string> required_names(const Job& job);

/// The size of a job's array if its source has this value.
result<uint32_t> array_size_of(const Job& job, const std::string& value);

/// An item of a JSON list: a string as it is, and anything else as JSON.
std::string array_item_of(const std::string& list, uint32_t index);

/// Reads the lines NAME=VALUE of a task's output file. The last value of a name
/// counts. It fails unless the names are exactly the job's `outputs`.
result<parameter_map> parse_outputs(const Job& job, const std::string& text);

/// The usable values in the output file of a task that has not succeeded. An
/// empty value or an unfinished line may be the work of the failure, and could
/// name a wider path than was meant, so neither counts.
parameter_map salvage_outputs(const Job& job, const std::string& text);

/// Whether the job's command, environment or files have `$name` or `${name}`
/// without a default such as `${name:-none}`.
bool needs_variable(const Job& job, const std::string& name);

} // namespace agora::jobs
