// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/deployed_project.hpp"

namespace agora::compose {

/// Gives each new volume of a large bind twice the size of its files.
/// @returns errc::io_failed if such a bind cannot be read.
status size_new_binds(translation& site, const translation_options& options);

/// @returns errc::invalid_config if --sync-only names no bind.
status check_sync_flags(const translation& site, const project_flags& flags);

/// A bind whose path has changed gets a new volume. That must not replace live
/// data by an old local copy unnoticed.
void add_bind_changes(const deployed_project& project, const translation& site,
                      std::vector<std::string>& errors);

struct sent_binds {
  /// By volume: when an upload has last changed it.
  std::map<std::string, std::string> times;
  /// The written volumes that have got nothing.
  std::set<std::string> held_back;
};

/// Gives `service` the files of `old` if they differ only in the copies of
/// binds that were held back. It would otherwise restart, and see no edit. For
/// the same reason, it keeps what a rollback has noted of unchanged binds.
void keep_unsent_copies(const sent_binds& sent, const site_object& old,
                        site_object& service);

/// Sends the local files of the binds to their volumes, which must exist. Once
/// a service has written to one, it gets only edits, and only by `flags`.
/// @param site With the images that the services will have.
result<sent_binds> send_binds(deployed_project& project,
                              const translation& site,
                              const project_flags& flags);

} // namespace agora::compose
