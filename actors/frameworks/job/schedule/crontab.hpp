// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <map>
#include <vector>

namespace agora::jobs {

enum class crontab_form : uint8_t {
  /// What `crontab -l` prints.
  user,
  /// /etc/crontab and /etc/cron.d, which have a user before the command.
  system,
};

/// A line that is neither blank, a comment nor a variable.
struct crontab_entry {
  size_t line = 0;
  /// The comment on the line above.
  std::string comment = {};
  /// Its first five words, or its macro. It may be invalid.
  std::string cron = {};
  std::string user = {};
  /// Up to the first `%` without a backslash. Empty if the line is too short.
  std::string command = {};
  /// The command's standard input: the rest, with a line for each `%`.
  std::string input = {};
  /// Those set above it. Cron expands nothing in them.
  std::map<std::string, std::string> variables = {};
};

/// Splits a crontab as Vixie cron does.
/// @param text With LF line ends, as decode_text gives it.
/// @returns errc::too_large if the entries' copies of the variables exceed
///          64 MiB.
result<std::vector<crontab_entry>> parse_crontab(std::string_view text,
                                                 crontab_form form);

} // namespace agora::jobs
