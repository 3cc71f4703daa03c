// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/dependency_graph.hpp"

// What to send to one scheduler. The scheduler itself says what that changes.

namespace agora {

/// Objects to create or replace, and, with null fields, objects to delete.
using site_edits = site_objects;

/// The wanted objects that are not written as the scheduler lists them.
/// @param prune Adds the deletion of all others, but for groups that hold some.
site_edits select_edits(const site_objects& wanted, const site_objects& present,
                        bool prune);

/// Splits edits into requests that stay within the limits of a change, and do
/// not hold the scheduler up. No edit comes before one that it depends on.
std::vector<site_edits> split_edits(site_edits edits,
                                    const site_objects& present,
                                    const dependency_graph& graph);

/// Splits edits of jobs likewise. Jobs that follow each other, before or after
/// the edits, share a request, so that each request is valid alone.
std::vector<site_edits> split_job_edits(site_edits edits,
                                        const site_objects& present);

/// The service ports that the edits name.
json_array named_service_ports(const site_edits& edits);

/// The body of POST /agora/site.
json_value site_request(const std::string& tenant, const site_edits& edits);

/// The objects in an answer to GET /agora/site. A tenant runs its own
/// scheduler, so the answer must not be able to define anything outside of it.
/// @param of_jobs Whether it answers GET /agora/job-site instead.
/// @returns errc::malformed_message.
result<site_objects> listed_objects(json_value listing,
                                    const std::string& tenant,
                                    bool of_jobs = false);

} // namespace agora
