// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent_messages.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/stat.h>

namespace agora {

/// One file of a stream that is rotated.
struct log_segment {
  unique_fd file;
  /// Of its first byte, in the stream.
  int64_t offset = 0;
  int64_t bytes = 0;
  int64_t stream_bytes = 0;
};

/// Finds the file that has `what.offset`, or the oldest that is left, and
/// removes what was consumed.
/// @param current The stream's current file, opened before this call; it is
/// taken.
/// @returns nothing, and leaves `current`, if the stream was never rotated.
std::optional<log_segment>
find_log_segment(int sandbox, const sandbox_read& what, unique_fd& current);

} // namespace agora
