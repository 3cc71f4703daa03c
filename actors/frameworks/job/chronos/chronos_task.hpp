// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/adapter/job_translation.hpp"

// The keys of a Chronos job that describe its task.

namespace agora::jobs {

/// @param spec The definition that `job` began with.
void read_chronos_task(job_translation& job, const json_value& spec);

/// @param native The job as write_job gives it.
void write_chronos_task(const json_value& native, json_value& spec);

} // namespace agora::jobs
