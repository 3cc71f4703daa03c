// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/watched_directories.hpp"

#include "actors/agent/isolation/host_view.hpp"
#include "actors/agent/sandbox/mount_table.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <sys/stat.h>

namespace agora {

namespace fs = std::filesystem;

namespace {

using file_sizes = deleted_files::mapped_type;

void warn_of_missed_files(const fs::path& where, const status& err) {
  if (err)
    logfmt::warn("deleted files may escape disk quotas path={} reason={}",
                 where.string(), describe(err));
}

uint64_t bytes_in(const file_sizes& files) {
  uint64_t sum = 0;
  for (const auto& file : files)
    sum += file.second;
  return sum;
}

/// Adds files that `into` may have already, also for another directory.
void count_once(const fs::path& directory, file_sizes files,
                deleted_files& into) {
  struct stat info {};
  if (::stat(directory.c_str(), &info) != 0)
    return;
  auto& known = into[{info.st_dev, info.st_ino}];
  // An overlay shows its files with other identities, so they cannot be
  // matched.
  if (!known.empty() && known.begin()->first.first != info.st_dev) {
    if (bytes_in(known) >= bytes_in(files))
      return;
    known.clear();
  }
  for (auto& other : into)
    std::erase_if(other.second, [&](const auto& file) {
      return files.contains(file.first);
    });
  known.merge(files);
}

} // namespace

void watched_directories::watch(const container_start& what) {
  if (!what.config->confinement.has_disk_role())
    return;
  places_of({what.container, what.sandbox});
  for (const auto& tag : what.volumes)
    if (!tag.is_mount_disk())
      places_of({what.container, volume_directory(work_dir_, tag)});
}

void watched_directories::find(const std::vector<used_directory>& scanned,
                               deleted_files& into) {
  forget_ended();
  std::map<std::shared_ptr<deletion_watch>, std::map<fs::path, fs::path>>
    owners;
  for (const auto& used : scanned)
    for (const auto& one : places_of(used))
      owners[one.watch][one.path] = one.counts_for;
  std::map<fs::path, file_sizes> found;
  for (const auto& entry : owners) {
    const auto& known = entry.second;
    auto err = entry.first->scan([&](const unlinked_file& file) {
      auto above = file.path;
      while (above.has_relative_path() && !known.contains(above))
        above = above.parent_path();
      if (known.contains(above))
        found[known.at(above)][file.identity] = file.bytes;
    });
    warn_of_missed_files(known.begin()->first, err);
  }
  for (auto& [directory, files] : found)
    count_once(directory, std::move(files), into);
}

std::vector<watched_directories::place>
watched_directories::places_of(const used_directory& used) {
  if (const std::lock_guard guard{mutex_}; places_.contains(used))
    return places_.at(used);
  auto own = container_directory(work_dir_, used.first.text());
  std::error_code code;
  if (!fs::exists(own, code))
    return {};
  std::vector<place> places;
  const mount_table mounts{read_small_file("/proc/self/mountinfo")};
  auto add = [&](const fs::path& directory, const fs::path& counts_for) {
    if (auto real = fs::canonical(directory, code); !code)
      places.push_back({real, counts_for, watch_of(mounts.find(real).target)});
  };
  add(used.second, used.second);
  if (is_at_or_below(used.second, sandbox_root(work_dir_))) {
    add(own, own / "upper");
    add(own / "group/files", own / "group/files");
    for (size_t i = 0; fs::exists(own / temporary_name(i), code); ++i)
      add(own / temporary_name(i), own / temporary_name(i));
  }
  const std::lock_guard guard{mutex_};
  return places_[used] = places;
}

std::shared_ptr<deletion_watch>
watched_directories::watch_of(const fs::path& mount) {
  if (const std::lock_guard guard{mutex_}; auto known = watches_[mount].lock())
    return known;
  auto records = work_dir_ / "unlinked";
  make_directories(records, 0700);
  auto made = std::make_shared<deletion_watch>(
    mount, records / path_element(mount.string()));
  warn_of_missed_files(mount, made->failure());
  const std::lock_guard guard{mutex_};
  if (auto earlier = watches_[mount].lock())
    return earlier;
  watches_[mount] = made;
  return made;
}

void watched_directories::forget_ended() {
  // The copy ends the unused watches, which is slow, outside of the lock.
  std::unique_lock lock{mutex_};
  const auto all = places_;
  lock.unlock();
  for (std::error_code code; const auto& [used, places] : all)
    if (!fs::exists(container_directory(work_dir_, used.first.text()), code)) {
      const std::lock_guard guard{mutex_};
      places_.erase(used);
    }
}

} // namespace agora
