// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/api/job_call.hpp"

// The handlers of docs/reference/jobs-api.md, and what they share.

namespace agora::jobs::native {

std::span<const job_route> routes();

/// Fails for a parameter that a native route does not take: a misspelled
/// `dryRun` must not apply the change. Other routes pass.
status check_query(const job_route& route, const http_fields& query);

// job_routes.cpp
http_response get_jobs(job_call& call);
http_response get_job(job_call& call);
http_response get_graph(job_call& call);
http_response get_explanation(job_call& call);
http_response get_keys(job_call& call);
http_response get_site(job_call& call);
http_response get_volumes(job_call& call);

// change_routes.cpp
http_response put_jobs(job_call& call);
http_response patch_job(job_call& call);
http_response delete_job(job_call& call);
http_response post_link(job_call& call);
http_response post_site(job_call& call);

// run_routes.cpp
http_response get_runs(job_call& call);
http_response get_run(job_call& call);
http_response get_workflow(job_call& call);
http_response post_run(job_call& call);
http_response post_retry(job_call& call);
http_response post_kill(job_call& call);
http_response post_workflow_kill(job_call& call);
http_response get_backfills(job_call& call);
http_response get_backfill(job_call& call);
http_response post_backfill(job_call& call);
http_response post_backfill_kill(job_call& call);

// grid_route.cpp
http_response get_grid(job_call& call);

inline constexpr size_t page_items_limit = 1'000;

/// A list ends early at this size, which every proxy on its way allows.
inline constexpr size_t page_bytes_limit = size_t{2} << 20;

/// A parameter that counts from 1 to `limit`.
result<size_t> count_parameter(const job_call& call, const std::string& name,
                               size_t by_default = 100,
                               size_t limit = page_items_limit);

/// Records an error unless the body is an object with no keys but these.
void require_keys(job_call& call, std::initializer_list<std::string_view> keys);

/// The id in the path.
inline std::string job_id_in(const job_call& call) {
  return "/" + call.captures.at(0);
}

} // namespace agora::jobs::native
