// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/deployed_project.hpp"

// What the leader decides about binds. Their files are with the sender.

namespace agora::compose {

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

/// Which binds the sender must compare with their volumes, and in whose task.
/// @param site With the images that the services will have.
Question::SendBinds binds_to_send(const deployed_project& project,
                                  const translation& site);

} // namespace agora::compose
