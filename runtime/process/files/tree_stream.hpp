// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/files/file_tree.hpp"

#include <sys/stat.h>

namespace agora::files {

/// The mode of an entry that deletes its path.
inline constexpr uint32_t deletion_mode = S_IFCHR;

/// Reads or writes a tree on a pipe. Each entry is seven little-endian 64-bit
/// numbers, its path and its link, and then a file's bytes. An entry with the
/// mode 0 is the last, so that no part of a tree passes for all of it. Tools
/// and agents of different releases exchange this, so it must not change.
class tree_stream {
public:
  explicit tree_stream(int pipe) : pipe_(pipe) {
    // nop
  }

  /// Without its bytes, as in a listing.
  failure write(const tree_entry& entry) const;
  failure write_bytes(const tree_entry& entry, int file) const;
  failure write_end() const;

  /// Writes what is at `path`, with its bytes and the end.
  failure write_tree(const std::string& path) const;

  /// Calls `take` with each entry up to the end, until one fails.
  failure read(const std::function<failure(tree_entry&)>& take) const;
  failure read_bytes(const tree_entry& entry, int file) const;

  /// Is told the size of each part of a file that has passed.
  std::function<void(uint64_t)> on_bytes;

private:
  int pipe_;
};

} // namespace agora::files
