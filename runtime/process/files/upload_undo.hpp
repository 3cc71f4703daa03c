// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/files/file_tree.hpp"

#include <map>
#include <set>

namespace agora::files {

/// An earlier upload to a bind's volume, as a definition's copy has it.
struct earlier_upload {
  struct file {
    std::string content;
    bool is_executable = false;
  };

  /// By their paths in the volume, such as "./app.conf".
  std::map<std::string, file> files;
  /// The volume holds a single file, which containers mount by itself.
  bool is_file = false;
  /// The `changed_ns` of its upload_mark.
  uint64_t stamp = 0;
  /// Those of the uploads that it replaces.
  std::set<uint64_t> withdrawn;
};

/// Returns a volume to `earlier` if it has just the files of a withdrawn
/// upload, and otherwise leaves it as it is: what a service has written is
/// data. A file keeps its owner and mode, and a deleted one gets its
/// directory's owner. Blocks.
failure undo_upload(const std::string& volume, const earlier_upload& earlier);

/// Whether a copy leaves out the file or directory with this name.
bool is_left_out_of_copies(std::string_view name);

} // namespace agora::files
