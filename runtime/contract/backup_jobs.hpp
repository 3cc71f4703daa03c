// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

// What the programs agree on about the jobs for an app's `backup`.

namespace agora::backup_jobs {

/// Before a repository's name, it names the secret that describes it.
inline constexpr const char* secret_prefix = "repositories/";
inline constexpr size_t repository_name_bytes = 64;

/// What follows the app's id. A dump's `load` runs after its `restore`.
inline constexpr const char* backup = "/_backup";
inline constexpr const char* list = "/_list";
inline constexpr const char* restore = "/_restore";
inline constexpr const char* load = "/_load";
inline constexpr const char* verify = "/_verify";

/// The exit status of a backup that was stored, but is empty or far smaller
/// than the last. A retry would only store it again.
inline constexpr int suspect_status = 3;

/// A restore that is undone if it fails has the parameter RETURNS: this value,
/// or with `--to` the agent that has the old data.
inline constexpr const char* returns_in_place = "yes";

/// Begins the identity of data that was there before it got one. Such data
/// continues the backups that name no identity.
inline constexpr const char* adopted_prefix = "old-";

/// An identity goes on with those of the lost data that it was restored from.
/// @returns where `id` stands among those of `heir`; npos if nowhere.
inline size_t find_identity(const std::string& heir, const std::string& id) {
  constexpr size_t own_bytes = 16;
  return id == adopted_prefix ? std::string::npos
                              : heir.find(id.substr(0, own_bytes));
}

/// The master appends it to the lineage of a named volume's first backup.
inline constexpr char new_lineage_mark = '+';

/// "/db/_backup" for instance 0, then "/db/_backup-1".
inline std::string id_of(const std::string& app, const char* job,
                         const std::string& instance) {
  return app + job + (instance == "0" ? "" : "-" + instance);
}

/// The message of a running backup whose stopped app may start again.
inline constexpr const char* has_read_volumes
  = "it has read the volumes, and checks the backup";

} // namespace agora::backup_jobs
