// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <spdlog/common.h>

#include <string>
#include <string_view>
#include <vector>

// The end of this process's log, for bug reports. It is kept in memory, since
// the log itself may go to a journal or a pipe.

namespace agora::logfmt {

inline constexpr size_t recent_bytes = size_t{64} << 10;

/// Whether the value of `key`, in a line of this pattern, is known to hold no
/// command, URI or other text of a task.
bool is_shareable(std::string_view pattern, std::string_view key);

void keep_line(spdlog::level::level_enum level, std::string_view line);

/// Those of level info and above, oldest first, with only shareable values.
std::vector<std::string> recent_lines();

} // namespace agora::logfmt
