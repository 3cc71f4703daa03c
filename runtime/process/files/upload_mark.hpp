// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/files/file_tree.hpp"

namespace agora::files {

/// What `agora up` has last sent to a bind's volume. It tells whether anything
/// else has written there, and is stored in an extended attribute of the
/// volume's directory. Without one, any file counts as written.
struct upload_mark {
  /// Of the names, sizes and times of the files. Entrypoints change owners, and
  /// mounts create their targets, so neither counts.
  uint64_t digest = 0;
  uint64_t files = 0;
  /// By the sender's clock. Later changes there are its edits.
  uint64_t sent_ns = 0;
  /// The last of those times at which the volume was unwritten.
  uint64_t unwritten_ns = 0;
  /// The last of them at which more than the times of files has changed.
  uint64_t changed_ns = 0;

  /// In any order.
  void add(const tree_entry& entry);

  /// The five numbers, with spaces between them.
  [[nodiscard]] std::string text() const;
  static upload_mark parse(std::string_view text);

  static upload_mark of(const std::string& volume);
  /// A file system without extended attributes stores nothing.
  void store(const std::string& volume) const;
};

/// Whether it is a file that a container has made only to mount another there.
/// Those are empty, and have the time 0.
bool is_mount_point(const tree_entry& entry);

/// Whether the volume has just the files of its mark. Blocks.
/// @param entries_limit A larger volume counts as written.
bool is_unwritten(const std::string& volume,
                  uint64_t entries_limit = UINT64_MAX);

} // namespace agora::files
