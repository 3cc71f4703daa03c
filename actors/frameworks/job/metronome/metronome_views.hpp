// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/adapter/adapter_call.hpp"

namespace agora::jobs::metronome {

json_value run_view(const Run& run);

/// None or one, with `nextRunAt`.
json_array schedules_view(const Job& job, timestamp now);

/// With what the request's `embed` parameters name.
json_value job_view(const job_call& call, const adapted_job& job);

/// An item of /v1/queue; null if no run of the job waits.
json_value queue_view(const job_call& call, const adapted_job& job);

} // namespace agora::jobs::metronome
