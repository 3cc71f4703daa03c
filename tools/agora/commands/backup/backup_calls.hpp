// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/job/job_invocation.hpp"

#include "agora/volume/backups.pb.h"

// How the commands for backups reach the jobs that do the work.

namespace agora {

struct backup_flags {
  app_settings app;
  job_settings job;
  std::string from, at, backup, to, restore;
  bool accept = false;
  bool all = false;
  bool undo = false;
};

std::string time_of_backup(const volume::Backup& one);
std::string short_backup_id(const volume::Backup& one);
std::string name_of_backup(const volume::Backup& one);

/// The backup jobs of the app's instances, or of the one that is named. They
/// appear a moment after a deployment or a failover.
result<json_array> find_backup_jobs(job_invocation& call);

result<json_value> start_run(job_invocation& call, const std::string& job,
                             const json_object& parameters);

/// Waits for a run and what follows it.
/// @returns the run with its attempts, or errc::conflict with why it failed.
result<json_value> await_run_end(job_invocation& call,
                                 const result<json_value>& run);

/// The standard output of its last attempt.
result<std::string> output_of_run(job_invocation& call, const json_value& run);

/// Only a task has the repository's secret, so a job reads the list.
/// @param instance Empty for all.
/// @param kin Lineages and identities of data, whose backups count whatever
/// their app.
result<volume::BackupList> read_backups(job_invocation& call,
                                        const backup_flags& flags,
                                        const std::string& instance,
                                        const std::string& kin = {});

} // namespace agora
