// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/file_changes.hpp"

#include "actors/agent/sandbox/tree_removal.hpp"
#include "actors/agent/sandbox/volume_files.hpp"

#include <linux/magic.h>
#include <sys/vfs.h>
#include <sys/xattr.h>

namespace agora {

bool has_reliable_ctimes(const std::filesystem::path& root) {
  struct statfs disk {};
  return ::statfs(root.c_str(), &disk) == 0
         && (disk.f_type == EXT4_SUPER_MAGIC || disk.f_type == XFS_SUPER_MAGIC
             || disk.f_type == BTRFS_SUPER_MAGIC);
}

bool await_writes(const unique_fd& file) {
  auto path = "/proc/self/fd/" + std::to_string(file.get());
  // A write holds the inode's lock, and Linux takes that lock before it refuses
  // to remove an attribute of no namespace. An agent without root is refused a
  // read-only file, also under the lock.
  return ::removexattr(path.c_str(), "none") != 0
         && (errno == EOPNOTSUPP || errno == EACCES);
}

status sync_file_system(const std::filesystem::path& directory) {
  auto opened = open_directory(directory);
  return opened && ::syncfs(opened.get()) == 0
           ? status{}
           : path_failure("sync", directory, errno);
}

} // namespace agora
