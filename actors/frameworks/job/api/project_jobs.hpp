// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/api/job_call.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/security/project_access.hpp"

// What a project's token may do with jobs. Each check passes for any other
// token, and fails with errc::permission_denied.

namespace agora::jobs {

inline project_scope project_of(const kit::api_call& call) {
  return agora::project_of(call.request.principal);
}

/// Whether a route is open to such a token. Chronos' routes are not, since its
/// names have no groups.
bool is_project_route(const job_route& route);

/// Checks what the path and the query of an open route name, and narrows the
/// parameter `prefix` to the project.
status check_project_route(const job_route& route, job_call& call);

/// Whether the caller may change, start and stop a job, which need not exist.
/// As with an app, that job must itself stay within the project.
status check_project_job(const job_call& call, const std::string& id);

/// The same for a run with these parameters, of which it drops those that could
/// find another group's backups.
status check_project_run(const job_call& call, const std::string& id,
                         parameter_map& parameters);

/// If `call.found` has errors, it checks only the ids.
status check_project_change(const job_call& call, const job_change& change);

} // namespace agora::jobs
