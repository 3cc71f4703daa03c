// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/disk_usage.hpp"

#include <sys/stat.h>

#include <dirent.h>
#include <fcntl.h>
#include <string_view>
#include <unistd.h>
#include <unordered_set>

namespace agora {

namespace {

struct usage_scan {
  static constexpr int depth_limit = 512;
  static constexpr uint64_t too_deep = uint64_t{1} << 60;

  const deleted_files* deleted = nullptr;
  uint64_t bytes = 0;
  dev_t device = 0;
  std::unordered_set<ino_t> linked;
  /// Counted as deleted. A file of O_TMPFILE may have got a name since, or a
  /// new file may have the inode of one that was freed.
  std::unordered_set<ino_t> nameless;

  // NOLINTNEXTLINE(misc-no-recursion): depth_limit bounds it.
  void add(int parent, const char* name, int depth) {
    struct stat info {};
    if (::fstatat(parent, name, &info, AT_SYMLINK_NOFOLLOW) != 0)
      return;
    device = depth == 0 ? info.st_dev : device;
    auto is_directory = S_ISDIR(info.st_mode);
    if (info.st_dev != device
        || (!is_directory && nameless.contains(info.st_ino))
        || (!is_directory && info.st_nlink > 1
            && !linked.insert(info.st_ino).second))
      return;
    bytes += static_cast<uint64_t>(info.st_blocks) * 512;
    bytes |= depth > depth_limit ? too_deep : 0;
    if (!is_directory || bytes >= too_deep)
      return;
    if (auto held = deleted->find({device, info.st_ino});
        held != deleted->end())
      for (const auto& [identity, size] : held->second) {
        bytes += size;
        if (identity.first == device)
          nameless.insert(identity.second);
      }
    auto* entries = ::fdopendir(
      ::openat(parent, name, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (entries == nullptr)
      return;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is not shared.
    while (const auto* entry = ::readdir(entries))
      if (const std::string_view next = entry->d_name;
          next != "." && next != "..")
        add(::dirfd(entries), entry->d_name, depth + 1);
    ::closedir(entries);
  }
};

} // namespace

uint64_t disk_usage(const std::filesystem::path& directory,
                    const deleted_files& deleted) {
  usage_scan scan;
  scan.deleted = &deleted;
  scan.add(AT_FDCWD, directory.c_str(), 0);
  return scan.bytes;
}

} // namespace agora
