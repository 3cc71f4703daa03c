// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/volume_seed.hpp"

#include "runtime/isolation/image_config.hpp"
#include "runtime/isolation/image_layers.hpp"

#include <sys/file.h>
#include <sys/sendfile.h>

#include <algorithm>
#include <array>
#include <fcntl.h>
#include <mutex>
#include <optional>
#include <set>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// A directory in the volume, for as long as the copy is incomplete.
constexpr auto seed_marker = ".agora-copying";
/// A file in the volume. Only the holder of its lock may copy, because agents
/// on other machines may have the same volume.
constexpr auto seed_lock = ".agora-lock";
/// Hard links and holes could make a small image fill the disk.
constexpr off_t seed_bytes_limit = off_t{4} << 30;
constexpr int seed_depth_limit = 100;

unique_fd open_seed_entry(int at, const char* name, int flags) {
  return unique_fd{::openat(at, name, flags | O_NOFOLLOW | O_CLOEXEC, 0600)};
}

/// A set-user-id program would work for the host's users, so it loses that bit.
bool take_attributes(int file, const struct stat& from) {
  const std::array times{from.st_atim, from.st_mtim};
  const mode_t kept = S_ISDIR(from.st_mode) ? ALLPERMS : ACCESSPERMS;
  return ::fchown(file, from.st_uid, from.st_gid) == 0
         && ::fchmod(file, from.st_mode & kept) == 0
         && ::futimens(file, times.data()) == 0;
}

/// Without those that an upper layer has deleted. Nothing with errno.
std::optional<std::set<std::string>> seed_names(const merged_file& directory) {
  std::set<std::string> names;
  for (const auto& part : directory.parts) {
    std::error_code code;
    for (fs::directory_iterator at{part, code};
         !code && at != fs::directory_iterator{}; at.increment(code))
      names.insert(at->path().filename());
    errno = code.value();
    if (code)
      return std::nullopt;
  }
  std::erase_if(names, [&](const auto& name) {
    return merged_child(directory, name).parts.empty() && errno == ENOENT;
  });
  return names;
}

/// The source never changes. The target may, so it is reached only by single
/// names below descriptors, and no link is followed. Failures leave errno.
class seed_copier {
public:
  bool copy_entries(const merged_file& from, int to, int depth) {
    auto names = seed_names(from);
    return names && std::ranges::all_of(*names, [&](const auto& name) {
             auto file = merged_child(from, name);
             return !file.parts.empty() && copy_entry(file, to, depth);
           });
  }

private:
  bool copy_entry(const merged_file& file, int to, int depth) {
    const auto& from = file.parts[0];
    const auto last = from.filename();
    const auto* name = last.c_str();
    struct stat info {};
    if (::lstat(from.c_str(), &info) != 0)
      return false;
    if ((room_ -= info.st_size) < 0 || depth > seed_depth_limit) {
      errno = EFBIG;
      return false;
    }
    // An interrupted copy may have left a part of it.
    ::unlinkat(to, name, 0);
    if (S_ISDIR(info.st_mode)) {
      if (::mkdirat(to, name, 0700) != 0 && errno != EEXIST)
        return false;
      auto made = open_seed_entry(to, name, O_DIRECTORY);
      return made && copy_entries(file, made.get(), depth + 1)
             && take_attributes(made.get(), info);
    }
    if (std::error_code code; S_ISLNK(info.st_mode))
      return ::symlinkat(fs::read_symlink(from, code).c_str(), to, name) == 0
             && ::fchownat(to, name, info.st_uid, info.st_gid,
                           AT_SYMLINK_NOFOLLOW)
                  == 0;
    // A device file would give access to the host's device.
    if (!S_ISREG(info.st_mode))
      return true;
    auto source = open_seed_entry(AT_FDCWD, from.c_str(), O_RDONLY);
    auto made = open_seed_entry(to, name, O_WRONLY | O_CREAT | O_EXCL);
    ssize_t sent = source && made ? 1 : -1;
    while (sent > 0)
      sent = ::sendfile(made.get(), source.get(), nullptr, size_t{1} << 30);
    return sent == 0 && take_attributes(made.get(), info);
  }

  off_t room_ = seed_bytes_limit;
};

bool has_seed_marker(int volume) {
  struct stat info {};
  return ::fstatat(volume, seed_marker, &info, AT_SYMLINK_NOFOLLOW) == 0;
}

bool needs_seed(int volume, const fs::path& path) {
  std::error_code code;
  fs::directory_iterator at{path, code};
  if (at != fs::directory_iterator{} && at->path().filename() == seed_lock)
    at.increment(code);
  return has_seed_marker(volume) || (!code && at == fs::directory_iterator{});
}

/// Does not wait, because a container could hold the lock for ever. Empty with
/// errno; EWOULDBLOCK if another has it.
unique_fd lock_seed(int volume) {
  open_seed_entry(volume, seed_lock, O_WRONLY | O_CREAT | O_EXCL);
  // A container may have put a device there, which must not be opened.
  const auto entry = open_seed_entry(volume, seed_lock, O_PATH);
  struct stat info {};
  if (!entry || ::fstat(entry.get(), &info) != 0)
    return {};
  auto path = "/proc/self/fd/" + std::to_string(entry.get());
  errno = EWOULDBLOCK;
  unique_fd lock{
    S_ISREG(info.st_mode) ? ::open(path.c_str(), O_RDWR | O_CLOEXEC) : -1};
  // A file system without locks gets its files all the same.
  if (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0
      && errno == EWOULDBLOCK)
    return {};
  return lock;
}

bool copy_seed(const merged_file& from, const struct stat& info, int to) {
  return (has_seed_marker(to) || ::mkdirat(to, seed_marker, 0700) == 0)
         && ::fsync(to) == 0 && seed_copier{}.copy_entries(from, to, 0)
         && take_attributes(to, info) && ::syncfs(to) == 0
         && ::unlinkat(to, seed_marker, AT_REMOVEDIR) == 0;
}

bool fill_volume(const merged_file& from, const fs::path& volume, bool copies) {
  const auto target = open_seed_entry(AT_FDCWD, volume.c_str(), O_DIRECTORY);
  if (!target)
    return false;
  const auto to = target.get();
  struct stat info {};
  if (!needs_seed(to, volume))
    return true;
  // Another image may have chosen a mode; 750 is that of a new volume.
  if (!S_ISDIR(from.mode) || ::stat(from.parts[0].c_str(), &info) != 0)
    return ::fstat(to, &info) == 0
           && ((info.st_mode & ALLPERMS) != 0750 || ::fchmod(to, 0755) == 0);
  if (auto names = seed_names(from); !copies || (names && names->empty()))
    return has_seed_marker(to) || take_attributes(to, info);
  const auto lock = lock_seed(to);
  // The lock's last holder may have finished since the first look. The file
  // goes only once the volume is full, so that nobody copies under a new one.
  if (!lock || (needs_seed(to, volume) && !copy_seed(from, info, to)))
    return false;
  ::unlinkat(to, seed_lock, 0);
  return ::fsync(to) == 0;
}

} // namespace

status seed_volume(const fs::path& image, const std::string& directory,
                   const fs::path& volume, bool copies) {
  static std::array<std::mutex, 256> locks;
  const std::lock_guard turn{locks.at(fs::hash_value(volume) % locks.size())};
  const auto source = open_in_image(image, directory.c_str());
  merged_file from;
  if (is_stacked_image(image))
    from = find_in_layers(image, directory);
  else if (struct stat info{}; ::fstat(source.get(), &info) == 0)
    from = {{"/proc/self/fd/" + std::to_string(source.get())}, info.st_mode};
  if (fill_volume(from, volume, copies))
    return {};
  auto why = errno == EFBIG         ? "it has more than 4 GiB or 100 levels"
             : errno == EWOULDBLOCK ? "another agent is doing that"
                                    : std::generic_category().message(errno);
  return fail(errc::io_failed, "cannot copy the image's " + directory
                                 + " into its volume: " + why);
}

} // namespace agora
