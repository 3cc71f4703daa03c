// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/output/console.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Commands about the log itself: each master's own copy of it, asked of the
// masters, or read in data directories of masters that do not run.

namespace agora {

struct log_query {
  /// Data directories to look at, instead of asking masters.
  std::vector<std::string> directories;
  /// Which entries to show; 0: the last ones.
  uint64_t from = 0;
  uint64_t to = 0;
  /// Entries that a snapshot leaves in the log.
  uint64_t keep = 100;
  /// Numbers of masters; none: all.
  std::vector<std::string> masters;
};

/// Shows how far each copy has got.
tool_exit show_log_status(const tool_settings& settings, const log_query& what);

/// Shows entries, one a line, page after page.
tool_exit show_log_entries(const tool_settings& settings,
                           const log_query& what);

/// Compares the copies.
/// @returns tool_exit::failed if two differ, or nothing could be compared;
///          tool_exit::unreachable if one did not answer and the others agree.
tool_exit verify_log(const tool_settings& settings, const log_query& what);

/// Lets masters go on from their stored states, without older entries.
tool_exit compact_log(const tool_settings& settings, const log_query& what);

/// The same three of data directories.
tool_exit show_stored_log_status(const tool_settings& settings,
                                 const log_query& what);
tool_exit show_stored_log_entries(const tool_settings& settings,
                                  const log_query& what);
tool_exit verify_stored_logs(const tool_settings& settings,
                             const log_query& what);

} // namespace agora
