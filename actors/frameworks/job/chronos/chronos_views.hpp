// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/adapter/adapter_call.hpp"

namespace agora::jobs::chronos {

json_value job_view(const job_call& call, const adapted_job& job);

/// Its run times in milliseconds, and its latest tasks.
json_value stat_view(const job_call& call, const adapted_job& job);

// The routes that read all jobs.
http_response get_jobs(job_call& call);
http_response search_jobs(job_call& call);
http_response get_summary(job_call& call);
http_response get_csv_graph(job_call& call);
http_response get_dot_graph(job_call& call);
http_response get_stats(job_call& call);

} // namespace agora::jobs::chronos
