// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/disks/unkept_data.hpp"

#include "runtime/process/open_beneath.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/stat.h>

#include <dirent.h>
#include <string_view>

namespace agora {

namespace {

/// @param path Relative to `parent`.
/// @param budget How many more entries may be read.
bool has_written_file(int parent, const std::string& path, int& budget) {
  // With "/.", a device or a pipe is never opened.
  auto directory = open_beneath(parent, "./" + path + "/.");
  auto* entries = directory >= 0 ? ::fdopendir(directory) : nullptr;
  if (entries == nullptr)
    return false;
  auto is_found = false;
  while (!is_found && budget-- > 0) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is not shared.
    const auto* entry = ::readdir(entries);
    if (entry == nullptr)
      break;
    struct stat info {};
    if (const std::string_view name = entry->d_name;
        name != "." && name != ".."
        && ::fstatat(directory, entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0)
      is_found = S_ISDIR(info.st_mode)
                   ? has_written_file(directory, entry->d_name, budget)
                   : S_ISREG(info.st_mode) && info.st_size > 0;
  }
  ::closedir(entries);
  return is_found;
}

} // namespace

std::vector<std::string>
find_unkept_paths(const std::filesystem::path& upper,
                  const std::vector<std::string>& volumes) {
  constexpr int entries_limit = 500;
  constexpr size_t paths_limit = 4;
  constexpr size_t path_bytes = 256;
  const unique_fd top{::open(upper.c_str(), O_PATH | O_CLOEXEC)};
  std::vector<std::string> found;
  for (auto budget = entries_limit; const auto& path : volumes)
    if (found.size() < paths_limit && path.size() <= path_bytes
        && has_written_file(top.get(), path, budget))
      found.push_back(path);
  return found;
}

} // namespace agora
