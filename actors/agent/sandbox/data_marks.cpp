// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/data_marks.hpp"

#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/contract/backup_jobs.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/stat.h>

#include <fcntl.h>
#include <random>
#include <unistd.h>

namespace agora {

namespace {

/// Empty unless the volume is a directory.
std::filesystem::path data_mark_of(const std::filesystem::path& volume) {
  struct statx info {};
  if (::statx(AT_FDCWD, volume.c_str(), 0, STATX_TYPE | STATX_INO | STATX_BTIME,
              &info)
        != 0
      || !S_ISDIR(info.stx_mode))
    return {};
  if ((info.stx_mask & STATX_BTIME) == 0)
    info.stx_btime = {};
  return volume.parent_path().parent_path() / ".data"
         / fmt::format("{}.{}{:09}", info.stx_ino, info.stx_btime.tv_sec,
                       info.stx_btime.tv_nsec);
}

std::string new_data_id() {
  std::random_device random;
  return fmt::format("{:08x}{:08x}", random(), random());
}

} // namespace

std::string data_id_of(const std::filesystem::path& volume) {
  std::error_code none;
  return std::filesystem::read_symlink(data_mark_of(volume), none);
}

void mark_data(const std::filesystem::path& volume, std::string id) {
  auto mark = data_mark_of(volume);
  if (id.empty())
    id = new_data_id();
  ::mkdir(mark.parent_path().c_str(), 0700);
  if (::symlink(id.c_str(), mark.c_str()) == 0)
    static_cast<void>(sync_upwards(mark.parent_path(), 2));
}

std::string adopt_data(const std::filesystem::path& volume) {
  auto id = data_id_of(volume);
  if (std::error_code code;
      !id.empty() || std::filesystem::is_empty(volume, code) || code)
    return id;
  mark_data(volume, backup_jobs::adopted_prefix + new_data_id());
  id = data_id_of(volume);
  // Files on a disk that takes no mark must not pass for lost.
  return id.empty() ? backup_jobs::adopted_prefix : id;
}

void unmark_data(const std::filesystem::path& volume) {
  ::unlink(data_mark_of(volume).c_str());
}

} // namespace agora
