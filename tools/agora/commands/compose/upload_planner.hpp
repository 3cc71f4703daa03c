// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/files/upload_mark.hpp"

#include <vector>

namespace agora::compose {

/// Sorted by path, so that parents come first.
using file_listing = std::vector<files::tree_entry>;

/// What to send to a bind's volume.
struct upload_plan {
  /// All local directories, the files to send, and the deletions.
  file_listing entries;
  /// Of the volume afterwards, without the times.
  files::upload_mark mark;
  /// The files to send or to delete, and for an unwritten volume new
  /// directories.
  size_t changes = 0;
  uint64_t bytes = 0;
  /// The files that stay although they are missing here.
  size_t spared = 0;
  /// An edit that may rather be a newer copy of old data: a service has changed
  /// the file too, or may have deleted it. Empty for none.
  std::string conflict;
};

/// Makes an unwritten volume equal to the local files. A clone of the project
/// lacks the data that someone else has sent, so it spares most files'
/// deletion.
upload_plan plan_mirror(file_listing local, const file_listing& remote);

/// For a written volume: the local files that have changed since `last`. An old
/// copy of a database has none, however much the volume differs from it.
upload_plan plan_edits(file_listing local, const file_listing& remote,
                       const files::upload_mark& last);

} // namespace agora::compose
