// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/files/upload_undo.hpp"

#include "runtime/process/files/staged_tree.hpp"
#include "runtime/process/files/upload_mark.hpp"

#include <sys/mman.h>

#include <fcntl.h>
#include <unistd.h>

namespace agora::files {

namespace {

/// Far above a copy's files, since a repository of Git may lie among them.
constexpr uint64_t undone_entries_limit = 100'000;

/// By path, so that parents come first.
using entry_map = std::map<std::string, tree_entry>;

std::string directory_above(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

bool is_outside_of_copies(std::string path) {
  for (; path != "."; path = directory_above(path))
    if (is_left_out_of_copies(path.substr(path.rfind('/') + 1)))
      return true;
  return false;
}

/// The files of `earlier` and their directories. A copy has no owners or
/// modes, so they take those that are `present`.
entry_map returning_entries(const earlier_upload& earlier,
                            const entry_map& present) {
  // Without a time, the root keeps its owner.
  entry_map wanted{{".", present.at(".")}};
  wanted.at(".").modified_ns = 0;
  for (const auto& [path, file] : earlier.files) {
    wanted[path]
      = {.path = path, .mode = S_IFREG | 0644, .size = file.content.size()};
    for (auto above = directory_above(path); above != ".";
         above = directory_above(above))
      wanted[above] = {above, S_IFDIR | 0755};
  }
  for (auto& [path, entry] : wanted) {
    if (path == ".")
      continue;
    const auto* model = &wanted.at(directory_above(path));
    if (auto same = present.find(path);
        same != present.end()
        && (same->second.mode & S_IFMT) == (entry.mode & S_IFMT)) {
      model = &same->second;
      entry.mode = model->mode;
    }
    entry.uid = model->uid;
    entry.gid = model->gid;
    entry.modified_ns = static_cast<int64_t>(earlier.stamp);
    // Whoever may read a program may run it.
    if (S_ISREG(entry.mode))
      entry.mode
        = (entry.mode & ~0111U)
          | (earlier.files.at(path).is_executable ? (entry.mode & 0444) >> 2
                                                  : 0);
  }
  return wanted;
}

/// What only the withdrawn upload has. An empty directory stays, since a
/// container may have a mount there.
std::set<std::string> withdrawn_paths(const entry_map& present,
                                      const entry_map& wanted) {
  std::set<std::string> paths;
  for (const auto& [path, entry] : present) {
    if (auto same = wanted.find(path); same != wanted.end()) {
      if (S_ISDIR(same->second.mode) != S_ISDIR(entry.mode))
        paths.insert(path);
    } else if (!S_ISDIR(entry.mode) && !is_mount_point(entry)
               && !is_outside_of_copies(path)) {
      for (auto gone = path; !wanted.contains(gone);
           gone = directory_above(gone))
        paths.insert(gone);
    }
  }
  return paths;
}

failure write_undo(int buffer, const earlier_upload& earlier,
                   const entry_map& wanted,
                   const std::set<std::string>& deleted) {
  const tree_stream out{buffer};
  for (const auto& [path, entry] : wanted)
    if (!out.write(entry).empty()
        || (entry.size > 0
            && ::write(buffer, earlier.files.at(path).content.data(),
                       entry.size)
                 != static_cast<ssize_t>(entry.size)))
      return cannot("buffer", path);
  for (const auto& path : deleted)
    if (!out.write({path, deletion_mode}).empty())
      return cannot("buffer", path);
  return out.write_end().empty() && ::lseek(buffer, 0, SEEK_SET) == 0
           ? ""
           : cannot("buffer", ".");
}

} // namespace

bool is_left_out_of_copies(std::string_view name) {
  return name.starts_with(".git") || name == ".keep";
}

failure undo_upload(const std::string& volume, const earlier_upload& earlier) {
  auto is_withdrawn = [&] {
    return earlier.withdrawn.contains(upload_mark::of(volume).changed_ns)
           && is_unwritten(volume, undone_entries_limit);
  };
  if (!is_withdrawn())
    return {};
  entry_map present;
  auto failed = walk_tree(AT_FDCWD, volume + "/.", [&](const auto& entry) {
    present[entry.path] = entry;
    return present.size() < undone_entries_limit ? walk::proceed : walk::stop;
  });
  if (!failed.empty())
    return failed;
  auto wanted = returning_entries(earlier, present);
  auto deleted = withdrawn_paths(present, wanted);
  const unique_fd buffer{::memfd_create("upload", MFD_CLOEXEC)};
  staged_tree stage{{true, true, earlier.is_file}};
  failed = write_undo(buffer.get(), earlier, wanted, deleted);
  if (failed.empty())
    failed = stage.receive(tree_stream{buffer.get()}, volume + "/.");
  // A running service may have written meanwhile.
  if (!failed.empty() || !is_withdrawn())
    return failed;
  upload_mark mark;
  mark.sent_ns = mark.unwritten_ns = mark.changed_ns = earlier.stamp;
  for (const auto& [path, entry] : wanted)
    mark.add(entry);
  for (const auto& [path, entry] : present)
    if (!wanted.contains(path) && !deleted.contains(path))
      mark.add(entry);
  failed = stage.commit();
  if (failed.empty())
    mark.store(volume);
  return failed;
}

} // namespace agora::files
