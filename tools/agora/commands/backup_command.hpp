// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/output/console.hpp"

#include <cstdint>
#include <string>

namespace agora {

struct backup_query {
  /// Where the backup is to be.
  std::string file;
  /// Whether an existing file may be replaced.
  bool force = false;
  /// The number of the master to read from; 0: the one that leads.
  uint32_t from = 0;
  /// In place of a file: a repository and its role, or none from now on.
  std::string to;
  std::string role;
  bool is_local_only = false;
};

/// Copies the cluster's state as a master has stored it, as of one moment, into
/// a file. Of the leader it holds everything that was acknowledged before; of
/// another master, what that one has applied by then.
tool_exit back_up(const tool_settings& settings, const backup_query& what);

} // namespace agora
