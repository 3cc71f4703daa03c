// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/copy/volume_mirror.hpp"

#include "actors/agent/isolation/copy/file_mirror.hpp"
#include "actors/agent/sandbox/file_changes.hpp"
#include "actors/agent/sandbox/tree_removal.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/isolation/disk_usage.hpp"

#include <linux/fs.h>
#include <sys/ioctl.h>

#include <array>
#include <climits>
#include <fcntl.h>
#include <map>
#include <set>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// Leads to the same inode whatever the app renames.
std::string pinned_path(const unique_fd& file) {
  return "/proc/self/fd/" + std::to_string(file.get());
}

size_t stamp_of(const fs::path& copy, const struct stat& info) {
  auto text = copy.native();
  for (auto number : std::array<uint64_t, 3>{
         info.st_ino, static_cast<uint64_t>(info.st_ctime),
         static_cast<uint64_t>(info.st_ctim.tv_nsec)})
    text.append("/").append(std::to_string(number));
  return std::hash<std::string>{}(text);
}

result<std::set<std::string>> names_in(const fs::path& directory) {
  std::set<std::string> names;
  std::error_code code;
  for (fs::directory_iterator at{directory, code};
       at != fs::directory_iterator{}; at.increment(code))
    names.insert(at->path().filename());
  if (code && code != std::errc::no_such_file_or_directory)
    return path_failure("list", directory, code.value());
  return names;
}

status remove_copy(const fs::path& copy) {
  auto code
    = remove_tree(open_directory(copy.parent_path()).get(), copy.filename());
  return code && code != std::errc::no_such_file_or_directory
           ? path_failure("remove", copy, code.value())
           : status{};
}

/// Keeps what is at `copy` only if it can be updated in place.
status clear_place(const fs::path& copy, const struct stat& original) {
  struct stat info {};
  if (::lstat(copy.c_str(), &info) != 0)
    return {};
  // Names that were linked may be separate files by now.
  auto is_reused = S_ISDIR(info.st_mode)
                     ? S_ISDIR(original.st_mode)
                     : S_ISREG(info.st_mode) && S_ISREG(original.st_mode)
                         && info.st_nlink == 1;
  if (!is_reused)
    return remove_copy(copy);
  // For an agent without root. The mode is set again afterwards.
  ::chmod(copy.c_str(), S_IRWXU);
  return {};
}

status make_special_file(const unique_fd& original, const struct stat& info,
                         const fs::path& copy) {
  std::array<char, PATH_MAX + 1> target{};
  auto is_made
    = S_ISLNK(info.st_mode)
        ? ::readlinkat(original.get(), "", target.data(), PATH_MAX) >= 0
            && ::symlink(target.data(), copy.c_str()) == 0
        : ::mknod(copy.c_str(), info.st_mode, info.st_rdev) == 0;
  return is_made ? status{} : path_failure("make", copy, errno);
}

/// Within the headroom, the agent would stop tasks and refuse new ones.
status check_mirror_room(const volume_mirror& mirror, uint64_t bytes) {
  constexpr uintmax_t margin_bytes = uintmax_t{256} << 20;
  std::error_code unknown;
  auto disk = fs::space(mirror.copy, unknown);
  auto reserve = std::min(disk.capacity / 50, margin_bytes)
                 + static_cast<uintmax_t>(mirror.headroom
                                          * static_cast<double>(disk.capacity));
  return !unknown && disk.available < reserve + bytes
           ? fail(errc::store_full, "its disk has no room for a copy")
           : status{};
}

bool shares_blocks(const fs::path& directory) {
  auto make_file = [&] {
    return unique_fd{
      ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)};
  };
  return ::ioctl(make_file().get(), FICLONE, make_file().get()) == 0;
}

// NOLINTBEGIN(misc-no-recursion): depth_limit bounds it.
struct mirror_walk {
  static constexpr int depth_limit = 256;
  static constexpr size_t stamps_limit = 10'000'000;
  /// A copy below this size is made even on a disk that is nearly full.
  static constexpr uint64_t room_check_bytes = uint64_t{16} << 20;
  static constexpr uint64_t inode_bytes = 4096;

  const volume_mirror& mirror;
  const volume_mirror::pass& pass;
  /// The next write may get the same ctime as a recent one.
  time_t settled
    = has_reliable_ctimes(mirror.volume) ? std::time(nullptr) - 2 : 0;
  bool is_synced = false;
  uint64_t read_bytes = 0;
  uint64_t unchecked_bytes = 0;
  std::unordered_set<size_t> stamps = {};
  /// The first copy of each file that has several names.
  std::map<std::pair<dev_t, ino_t>, fs::path> linked = {};

  status visit(int parent, const char* name, const fs::path& copy, int depth) {
    if (auto err = pass.check())
      return err;
    struct stat info {};
    if (::fstatat(parent, name, &info, AT_SYMLINK_NOFOLLOW) == 0
        && S_ISREG(info.st_mode) && !linked.contains({info.st_dev, info.st_ino})
        && mirror.stamps.contains(stamp_of(copy, info))) {
      note_file(copy, info, true);
      return {};
    }
    const unique_fd original{
      ::openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC)};
    if (!original || ::fstat(original.get(), &info) != 0)
      return errno == ENOENT
               ? remove_copy(copy)
               : path_failure("read the original of", copy, errno);
    auto err = clear_place(copy, info);
    if (!err)
      err = S_ISDIR(info.st_mode) ? copy_directory(original, copy, depth)
                                  : copy_file(original, info, copy);
    if (!err)
      err = mirror_attributes(pinned_path(original), info, copy);
    return err ? err : check_unchanged(original, copy);
  }

  status copy_directory(const unique_fd& original, const fs::path& copy,
                        int depth) {
    if (depth > depth_limit)
      return fail(errc::too_large, "its directories are nested too deeply");
    if (::mkdir(copy.c_str(), S_IRWXU) != 0 && errno != EEXIST)
      return path_failure("make", copy, errno);
    auto names = names_in(pinned_path(original));
    auto copied = names ? names_in(copy) : names.error();
    if (!copied)
      return copied.error();
    for (const auto& name : *copied)
      if (auto err
          = names->contains(name) ? status{} : remove_copy(copy / name))
        return err;
    for (const auto& name : *names) {
      auto err = copied->contains(name) ? status{} : count(0, inode_bytes);
      if (!err)
        err = visit(original.get(), name.c_str(), copy / name, depth + 1);
      if (err)
        return err;
    }
    return {};
  }

  status copy_file(const unique_fd& original, const struct stat& info,
                   const fs::path& copy) {
    if (!S_ISREG(info.st_mode))
      return make_special_file(original, info, copy);
    if (auto first = linked.find({info.st_dev, info.st_ino});
        first != linked.end()) {
      ::unlink(copy.c_str());
      return ::link(first->second.c_str(), copy.c_str()) == 0
               ? status{}
               : path_failure("link", copy, errno);
    }
    auto is_stamped
      = !pass.paused_at && info.st_ctime < settled && await_writes(original);
    // A write to a mapped page that is dirty sets no ctime. After this sync,
    // each write is either read below or changes the stamp.
    if (is_stamped && !std::exchange(is_synced, true))
      if (auto err = sync_file_system(mirror.volume))
        return err;
    note_file(copy, info, is_stamped);
    return mirror_content(pinned_path(original), copy,
                          std::bind_front(&mirror_walk::count, this));
  }

  void note_file(const fs::path& copy, const struct stat& info,
                 bool is_stamped) {
    if (info.st_nlink > 1)
      linked[{info.st_dev, info.st_ino}] = copy;
    if (is_stamped && !pass.paused_at && stamps.size() < stamps_limit)
      stamps.insert(stamp_of(copy, info));
  }

  /// Finds a writer that was not paused, such as a task that has just started.
  status check_unchanged(const unique_fd& original,
                         const fs::path& copy) const {
    using namespace std::chrono;
    struct stat info {};
    if (!pass.paused_at || ::fstat(original.get(), &info) != 0)
      return {};
    const system_clock::time_point changed{seconds{info.st_ctime}
                                           + nanoseconds{info.st_ctim.tv_nsec}};
    // A ctime in the future is from before the clock was set back.
    if (changed <= *pass.paused_at || changed > system_clock::now())
      return {};
    return fail(errc::conflict,
                "a process that was not paused has changed '"
                  + copy.lexically_relative(mirror.copy).string() + "'");
  }

  status count(uint64_t read, uint64_t written) {
    read_bytes += read;
    unchecked_bytes += written;
    if (unchecked_bytes < room_check_bytes || pass.paused_at)
      return pass.check();
    unchecked_bytes = 0;
    auto err = check_mirror_room(mirror, 0);
    return err ? err : pass.check();
  }
};
// NOLINTEND(misc-no-recursion)

} // namespace

status check_room_for(const std::vector<volume_mirror>& mirrors) {
  std::map<dev_t, uint64_t> needed;
  for (const auto& mirror : mirrors) {
    struct stat info {};
    if (::stat(mirror.copy.c_str(), &info) != 0 || shares_blocks(mirror.copy))
      continue;
    auto bytes = needed[info.st_dev] += disk_usage(mirror.volume / "");
    if (auto err = bytes < mirror_walk::room_check_bytes
                     ? status{}
                     : check_mirror_room(mirror, bytes))
      return err;
  }
  return {};
}

result<uint64_t> volume_mirror::update(const pass& wanted) {
  auto top = open_directory(volume);
  if (!top)
    return path_failure("read", volume, errno);
  mirror_walk walk{*this, wanted};
  auto err = walk.visit(top.get(), ".", copy, 0);
  // Freeing the stamps would prolong the pause.
  if (!wanted.paused_at)
    stamps = std::move(walk.stamps);
  if (err)
    return err;
  return walk.read_bytes;
}

} // namespace agora
