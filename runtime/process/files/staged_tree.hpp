// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/files/tree_stream.hpp"
#include "runtime/process/unique_fd.hpp"

#include <vector>

namespace agora::files {

/// Receives a tree in a hidden directory, and moves it into place only once it
/// is whole and on the disk. So an interrupted copy changes nothing.
class staged_tree {
public:
  struct rules {
    /// New files get the sender's owners, where that is permitted. So does an
    /// existing root, unless its entry has no time.
    bool keeps_owners = false;
    bool may_delete = false;
    /// Files are overwritten and not replaced, since they may be mounted.
    bool is_in_place = false;
  };

  explicit staged_tree(rules how) : rules_(how) {
    // nop
  }

  staged_tree(const staged_tree&) = delete;
  staged_tree& operator=(const staged_tree&) = delete;
  ~staged_tree();

  /// @param path What the tree's root becomes. Directories are merged.
  failure receive(const tree_stream& from, const std::string& path);

  /// Whether commit() would change more than the times and owners of files.
  [[nodiscard]] bool has_news() const;

  /// Fails before any change if a directory would replace a file, or the
  /// reverse, or if it reaches into another mount.
  failure commit();

  /// Removes what a killed copy has left in the directory `path`, and completes
  /// one that was killed within commit().
  failure recover(const std::string& path);

private:
  failure open_stage(const std::string& directory);
  failure add(const tree_stream& from, const tree_entry& entry);
  failure check_kinds() const;
  failure merge(int from, const std::string& name, int to,
                const std::string& target, int depth = 0) const;
  bool take_attributes(int file, const tree_entry& entry) const;

  rules rules_;
  unique_fd directory_;
  /// Of the root in that directory; "." if it is the directory itself.
  std::string name_ = ".";
  unique_fd stage_;
  /// The new ones get their modes last, since those may forbid writing.
  std::vector<tree_entry> directories_;
  std::vector<std::string> deletions_;
  bool is_merging_ = false;
};

/// Where `cp` puts what is called `name`: within `destination` if that is a
/// directory or ends with a slash.
std::string place_of_copy(const std::string& destination,
                          const std::string& name);

} // namespace agora::files
