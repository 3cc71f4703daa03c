// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/release_client.hpp"
#include "tools/agora/commands/compose/project_sender.hpp"

// Follows a release, which the scheduler finishes with or without the tool.

namespace agora::compose {

/// Waits until the release has ended, or only until its one-time jobs are
/// deployed. At the deadline, it returns the release as it is.
result<json_value> await_release(release_client& releases, uint32_t number,
                                 std::chrono::steady_clock::time_point until,
                                 bool only_early_jobs = false);

/// Follows the rollback of a release that has not succeeded, if it has one, and
/// says on standard error what runs.
/// @param seen What the caller has seen fail; may be empty.
status explain_failure(release_client& releases, const json_value& release,
                       const status& seen, std::chrono::milliseconds timeout);

/// Does what --wait asks for, and without it waits until the release is whole.
status follow_outcome(const project_sender& project, const Outcome& outcome);

/// "/shop is up", and the release's number.
std::string outcome_view(const project_sender& project, const Outcome& outcome);

/// One line for each app and job in a release's `runs`.
std::string runs_view(const json_value& release);

/// A warning for each bind whose files a rollback does not return.
std::string unreturned_view(const json_value& release);

} // namespace agora::compose
