// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/files/staged_tree.hpp"

#include <sys/file.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <fcntl.h>

namespace agora::files {

namespace {

/// The tree's root in the staging directory, before and within commit().
constexpr const char* partial_root = "partial";
constexpr const char* whole_root = "whole";

/// 0 if it is missing.
mode_t mode_at(int directory, const std::string& path) {
  const unique_fd file{open_plainly(directory, path, O_PATH | O_NOFOLLOW)};
  struct stat info {};
  return ::fstat(file.get(), &info) == 0 ? info.st_mode : 0;
}

std::array<timespec, 2> times_of(const tree_entry& entry) {
  constexpr int64_t second = 1'000'000'000;
  auto fraction = (entry.modified_ns % second + second) % second;
  const timespec time{entry.modified_ns / second
                        - (entry.modified_ns % second < 0 ? 1 : 0),
                      fraction};
  return {time, time};
}

bool leads_to_directory(const std::string& path) {
  return ::access((path + "/.").c_str(), F_OK) == 0;
}

/// The directory that holds `path`, and its name there.
std::pair<unique_fd, std::string> open_parent(int root,
                                              const std::string& path) {
  auto cut = path.rfind('/') + 1;
  return {unique_fd{open_plainly(root, path.substr(0, cut) + ".", O_PATH)},
          path.substr(cut)};
}

bool remove_entry(int parent, const std::string& name) {
  return ::unlinkat(parent, name.c_str(), 0) == 0
         || ::unlinkat(parent, name.c_str(), AT_REMOVEDIR) == 0;
}

/// No path is deeper. An agent must not overflow its stack on a tree that a
/// task has built.
constexpr int staged_depth_limit = PATH_MAX / 2;

void empty_directory(int directory, int depth = 0) {
  for_each_name(directory, {}, [&](const std::string& name) {
    if (const unique_fd inner{open_plainly(directory, name, O_DIRECTORY)};
        inner && depth < staged_depth_limit)
      empty_directory(inner.get(), depth + 1);
    remove_entry(directory, name);
    return failure{};
  });
}

bool is_mount_root(int directory, const std::string& path) {
  struct statx info {};
  return ::statx(directory, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &info) == 0
         && (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

bool have_same_bytes(const unique_fd& one, const unique_fd& other) {
  constexpr size_t part_size = 64 << 10;
  for (std::string mine(part_size, 0), theirs = mine;;) {
    auto size = ::read(one.get(), mine.data(), part_size);
    if (size < 0 || ::read(other.get(), theirs.data(), part_size) != size
        || mine != theirs)
      return false;
    if (size == 0)
      return true;
  }
}

failure overwrite(int from, const std::string& name, int to,
                  const std::string& target) {
  const unique_fd source{open_plainly(from, name, O_RDONLY)};
  struct stat info {};
  if (!source || ::fstat(source.get(), &info) != 0)
    return cannot("replace", target);
  const unique_fd file{open_plainly(to, target, O_WRONLY | O_TRUNC)};
  if (!file)
    return cannot("write", target);
  auto failed = tree_stream{source.get()}.read_bytes(
    {.path = target, .size = static_cast<uint64_t>(info.st_size)}, file.get());
  ::fchmod(file.get(), info.st_mode & ACCESSPERMS);
  ::futimens(file.get(), std::array{info.st_atim, info.st_mtim}.data());
  return failed.empty() && ::fsync(file.get()) != 0 ? cannot("write", target)
                                                    : failed;
}

} // namespace

std::string place_of_copy(const std::string& destination,
                          const std::string& name) {
  return name != "."
             && (destination.ends_with('/') || leads_to_directory(destination))
           ? destination + "/" + name
           : destination;
}

staged_tree::~staged_tree() {
  // Half of an upload must not pass for a service's data; see recover().
  if (!stage_ || (is_merging_ && rules_.keeps_owners))
    return;
  empty_directory(stage_.get());
  remove_entry(directory_.get(), std::string{staging_prefix});
}

failure staged_tree::open_stage(const std::string& directory) {
  const std::string name{staging_prefix};
  directory_.reset(::open(directory.c_str(), O_DIRECTORY | O_CLOEXEC));
  if (!directory_
      || (::mkdirat(directory_.get(), name.c_str(), 0700) != 0
          && errno != EEXIST))
    return cannot("write to", directory);
  unique_fd stage{open_plainly(directory_.get(), name, O_DIRECTORY)};
  if (!stage)
    return cannot("write to", directory);
  if (::flock(stage.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return "another copy into that directory is running";
  // Whoever has made it must not change the files before they are in place.
  if (::geteuid() == 0 && ::fchown(stage.get(), 0, -1) == 0)
    ::fchmod(stage.get(), 0700);
  stage_ = std::move(stage);
  return {};
}

failure staged_tree::recover(const std::string& path) {
  if (!leads_to_directory(path + "/" + std::string{staging_prefix}))
    return {};
  auto failed = open_stage(path);
  if (!failed.empty() || !S_ISDIR(mode_at(stage_.get(), whole_root)))
    return failed;
  failed = merge(stage_.get(), whole_root, directory_.get(), ".");
  is_merging_ = !failed.empty();
  return failed;
}

failure staged_tree::receive(const tree_stream& from, const std::string& path) {
  auto directory = path;
  // A directory may be a mount, which no file can be renamed into.
  if (struct stat info{};
      ::lstat(path.c_str(), &info) != 0 || !S_ISDIR(info.st_mode)) {
    directory.erase(directory.find_last_not_of('/') + 1);
    name_ = directory.substr(directory.rfind('/') + 1);
    directory.resize(directory.size() - name_.size());
  }
  auto failed = open_stage(directory.empty() ? "./" : directory);
  if (!failed.empty())
    return failed;
  empty_directory(stage_.get());
  failed = from.read([&](const tree_entry& entry) {
    return add(from, entry);
  });
  return failed.empty() && ::syncfs(stage_.get()) != 0 ? cannot("sync", path)
                                                       : failed;
}

/// A set-id program would work for the receiver's users, so it loses that bit.
bool staged_tree::take_attributes(int file, const tree_entry& entry) const {
  // EINVAL: the user namespace lacks that id.
  return (!rules_.keeps_owners || ::fchown(file, entry.uid, entry.gid) == 0
          || errno == EPERM || errno == EINVAL)
         && ::fchmod(file, entry.mode
                             & (S_ISDIR(entry.mode) ? ALLPERMS : ACCESSPERMS))
              == 0
         && ::futimens(file, times_of(entry).data()) == 0;
}

failure staged_tree::add(const tree_stream& from, const tree_entry& entry) {
  if (entry.mode == deletion_mode && rules_.may_delete) {
    deletions_.push_back(entry.path);
    return {};
  }
  auto below = entry.path.substr(1);
  auto [parent, name] = open_parent(stage_.get(), partial_root + below);
  auto is_made = false;
  if (parent && S_ISDIR(entry.mode)) {
    if (!S_ISDIR(mode_at(directory_.get(), name_ + below))
        || (below.empty() && rules_.keeps_owners && entry.modified_ns != 0))
      directories_.push_back(entry);
    // recover() knows only what is on the disk.
    auto writable = entry;
    writable.mode |= S_IRWXU;
    is_made = ::mkdirat(parent.get(), name.c_str(), 0700) == 0
              && take_attributes(
                unique_fd{open_plainly(parent.get(), name, O_DIRECTORY)}.get(),
                writable);
  } else if (parent && S_ISLNK(entry.mode)) {
    is_made = ::symlinkat(entry.link.c_str(), parent.get(), name.c_str()) == 0
              && ::utimensat(parent.get(), name.c_str(), times_of(entry).data(),
                             AT_SYMLINK_NOFOLLOW)
                   == 0;
  } else if (parent && S_ISREG(entry.mode)) {
    const unique_fd file{
      open_plainly(parent.get(), name, O_WRONLY | O_CREAT | O_EXCL)};
    if (auto failed = file ? from.read_bytes(entry, file.get()) : "";
        !failed.empty())
      return failed;
    is_made = file && take_attributes(file.get(), entry);
  }
  return is_made ? "" : cannot("write", entry.path);
}

bool staged_tree::has_news() const {
  auto is_same = deletions_.empty();
  auto failed = walk_tree(stage_.get(), partial_root, [&](const auto& entry) {
    auto below = entry.path.substr(1);
    tree_entry present;
    walk_tree(directory_.get(), name_ + below, [&](const auto& found) {
      present = found;
      return walk::stop;
    });
    is_same
      = is_same && ((entry.mode ^ present.mode) & (S_IFMT | S_IXUSR)) == 0
        && entry.link == present.link && entry.size == present.size
        && (entry.size == 0
            || have_same_bytes(unique_fd{open_plainly(
                                 stage_.get(), partial_root + below, O_RDONLY)},
                               unique_fd{open_plainly(
                                 directory_.get(), name_ + below, O_RDONLY)}));
    return is_same ? walk::proceed : walk::stop;
  });
  return !is_same || !failed.empty();
}

failure staged_tree::check_kinds() const {
  failure clash;
  auto failed = walk_tree(stage_.get(), partial_root, [&](const auto& entry) {
    auto present = mode_at(directory_.get(), name_ + entry.path.substr(1));
    if (present == 0 || std::ranges::binary_search(deletions_, entry.path))
      return walk::skip_children;
    if (S_ISDIR(present) != S_ISDIR(entry.mode))
      clash = name_ + entry.path.substr(1) + " is a directory on one side only";
    else if (S_ISDIR(present) && entry.path != "."
             && is_mount_root(directory_.get(), entry.path))
      clash = entry.path + " is a mount of its own; copy that part separately";
    return clash.empty() ? walk::proceed : walk::stop;
  });
  return failed + clash;
}

failure staged_tree::merge(int from, const std::string& name, int to,
                           const std::string& target, int depth) const {
  if (depth > staged_depth_limit)
    return "a path is too long";
  struct stat present {};
  ::fstatat(to, target.c_str(), &present, AT_SYMLINK_NOFOLLOW);
  if (S_ISDIR(present.st_mode)) {
    const unique_fd source{open_plainly(from, name, O_DIRECTORY)};
    const unique_fd inner{open_plainly(to, target, O_DIRECTORY)};
    if (!source || !inner)
      return cannot("enter", target);
    return for_each_name(source.get(), target, [&](const std::string& child) {
      return merge(source.get(), child, inner.get(), child, depth + 1);
    });
  }
  auto is_file = S_ISREG(present.st_mode);
  if (is_file && rules_.is_in_place)
    return overwrite(from, name, to, target);
  // A server must go on reading the file that its entrypoint has given it.
  [[maybe_unused]] auto is_given
    = is_file
      && ::fchownat(from, name.c_str(), present.st_uid, present.st_gid,
                    AT_SYMLINK_NOFOLLOW)
           == 0;
  if (::renameat(from, name.c_str(), to, target.c_str()) == 0)
    return {};
  return is_file && errno == EBUSY ? overwrite(from, name, to, target)
                                   : cannot("replace", target);
}

failure staged_tree::commit() {
  std::ranges::sort(deletions_);
  if (auto clash = check_kinds(); !clash.empty())
    return clash;
  if (::renameat(stage_.get(), partial_root, stage_.get(), whole_root) != 0)
    return cannot("write", name_);
  is_merging_ = true;
  for (; !deletions_.empty(); deletions_.pop_back()) {
    auto [parent, name] = open_parent(directory_.get(), deletions_.back());
    remove_entry(parent.get(), name);
  }
  auto failed = merge(stage_.get(), whole_root, directory_.get(), name_);
  is_merging_ = !failed.empty();
  for (; failed.empty() && !directories_.empty(); directories_.pop_back()) {
    const auto& entry = directories_.back();
    const unique_fd made{open_plainly(
      directory_.get(), name_ + entry.path.substr(1), O_DIRECTORY)};
    if (!made || !take_attributes(made.get(), entry))
      failed = cannot("set the mode of", entry.path);
  }
  return failed.empty() && ::syncfs(directory_.get()) != 0
           ? cannot("sync", name_)
           : failed;
}

} // namespace agora::files
