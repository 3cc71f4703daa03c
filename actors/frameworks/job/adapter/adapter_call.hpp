// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/api/job_call.hpp"

// An adapter sees only the jobs of its own origin. Tools that mirror a
// directory into Chronos or Metronome delete every other job that they see.

namespace agora::jobs {

struct adapted_job {
  const job_entry& entry;
  Job definition;
};

std::optional<adapted_job> find_adapted(const job_call& call, Origin::Api api,
                                        const std::string& id);

/// In the order of their ids.
void for_each_adapted(const job_call& call, Origin::Api api,
                      const std::function<void(const adapted_job&)>& visit);

/// A JSON array of the values that are not null, written one at a time.
http_response
list_adapted(const job_call& call, Origin::Api api,
             const std::function<json_value(const adapted_job&)>& write);

/// @param parents_path The API's name for "/after", for errors.
status deploy_adapted(job_call& call, job_change change,
                      const std::string& parents_path);

/// With their attempts in progress, oldest first.
std::vector<Run> active_runs_of(const job_call& call, const std::string& job);

/// The latest thousand that were not skipped, newest first.
std::vector<Run> finished_runs_of(const job_call& call, const std::string& job);

/// The address of the active scheduler, in the form of both APIs.
http_response get_leader(job_call& call);

} // namespace agora::jobs
