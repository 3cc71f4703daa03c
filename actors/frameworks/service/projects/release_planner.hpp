// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"
#include "actors/frameworks/service/projects/release_table.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/security/project_access.hpp"

// What a release holds, and what going back to it takes. Nothing here changes
// the state.

namespace agora::service {

/// Null on a cluster without security.
principal_ptr caller_of(const ReleaseRecord& release);

/// Gives an app of a project's files the present value of each setting that
/// they do not name: a count that was set by hand, and its `backup`.
/// @param found Gets a warning for each.
void keep_unnamed_keys(json_value& fields, const Spec& present,
                       findings& found);

/// Gives `release` the apps and rules that its project has now.
/// @param as_they_run An app that is being upgraded counts with its old
/// version.
void take_apps(ReleaseRecord& release, const service_table& table,
               bool as_they_run = false);

/// Whether both ask for the same instances and rules.
bool has_same_apps(const ReleaseRecord& left, const ReleaseRecord& right);

/// Whether both send the same to the job scheduler.
bool has_same_jobs(const ReleaseRecord& left, const ReleaseRecord& right);

/// Decides which of its jobs change before the apps have succeeded.
void mark_early_jobs(ReleaseRecord& release);

/// The body of POST /agora/job-site for its early jobs, or for the others and
/// the removals. Null if there is nothing to send.
json_value job_request(const ReleaseRecord& release, const std::string& tenant,
                       bool is_early);

/// What a rollback without a number returns to; null for nothing. After a
/// failure, that is the last success. Otherwise each rollback goes one further.
const ReleaseRecord* previous_release(const release_list& list);

struct rollback_plan {
  service_change change;
  /// By id; nothing deletes the rule.
  std::map<std::string, std::optional<RuleRecord>> rules;
  /// The new release, as far as `to` decides it.
  ReleaseRecord release;
};

/// @param found Gets an error for an app that would start without its data.
rollback_plan plan_rollback(const ReleaseRecord& earlier,
                            const release_list& list,
                            const service_table& table, findings& found);

/// For a cancelled release whose project has no success to return to. The apps
/// and rules that it has added go, and its unfinished deployments are rolled
/// back. The plan's release has only its group.
rollback_plan plan_withdrawal(const ReleaseRecord& release,
                              const service_table& table);

/// The body of POST /agora/job-site that ends the waiting runs of the jobs that
/// it has added, or with `removes` the one that removes those jobs afterwards.
json_value withdrawal_request(const ReleaseRecord& release,
                              const std::string& tenant, bool removes);

} // namespace agora::service
