// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/command_files.hpp"
#include "actors/agent/sandbox/config_files.hpp"
#include "actors/agent/sandbox/retained_volumes.hpp"
#include "actors/agent/sandbox/rotated_logs.hpp"
#include "actors/agent/sandbox/sandbox_files.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/sandbox_listing.hpp"
#include "actors/agent/sandbox/thread_rights.hpp"
#include "actors/agent/sandbox/tree_removal.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/process/user_lookup.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <unistd.h>

namespace agora {

namespace {

/// A volume that was just added has no data that the command could demand.
status link_old_and_added_volumes(const sandbox_prepare& what,
                                  const std::optional<user_ids>& user) {
  if (what.command.added_volumes().empty())
    return link_volumes(what, user);
  auto is_added = [&](const volume_link& volume) {
    return std::ranges::any_of(
      what.command.added_volumes(), [&](const std::string& id) {
        return volume.directory.filename() == path_element(id);
      });
  };
  auto old = what;
  std::erase_if(old.volumes, is_added);
  auto added = what;
  std::erase_if(added.volumes, std::not_fn(is_added));
  added.command.clear_needs_volume_data();
  auto err = link_volumes(old, user);
  return err ? err : link_volumes(added, user);
}

namespace fs = std::filesystem;

status file_error(const std::string& what, int number) {
  auto text = what + ": " + std::strerror(number);
  switch (number) {
    case ENOENT:
    case ENOTDIR:
      return fail(errc::not_found, std::move(text));
    case EACCES:
    case EPERM:
      return fail(errc::permission_denied, std::move(text));
    case EXDEV:
    case ELOOP:
    case EISDIR:
      return fail(errc::invalid_argument, std::move(text));
    case ENOSPC:
    case EDQUOT:
      return fail(errc::store_full, std::move(text));
    default:
      return fail(errc::io_failed, std::move(text));
  }
}

status copy_bytes(int from, int to, const std::string& name) {
  std::vector<char> buffer(size_t{1} << 20);
  uint64_t total = 0;
  for (;;) {
    auto got = ::read(from, buffer.data(), buffer.size());
    if (got < 0 && errno == EINTR)
      continue;
    if (got < 0)
      return file_error("cannot read file '" + name + "'", errno);
    if (got == 0)
      return {};
    total += static_cast<uint64_t>(got);
    if (total > copied_file_bytes)
      return fail(errc::too_large, "file '" + name + "' is larger than "
                                     + std::to_string(copied_file_bytes)
                                     + " bytes");
    for (ssize_t done = 0; done < got;) {
      auto put
        = ::write(to, buffer.data() + done, static_cast<size_t>(got - done));
      if (put < 0 && errno == EINTR)
        continue;
      if (put < 0)
        return file_error("cannot write the copy of file '" + name + "'",
                          errno);
      done += put;
    }
  }
}

/// @pre The thread has the rights of the sandbox's user.
status copy_file(const fs::path& sandbox, const file_copy& copy) {
  auto name = copy.from.string();
  unique_fd from{
    ::open(name.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)};
  if (!from)
    return file_error("cannot read file '" + name + "'", errno);
  struct stat info {};
  if (::fstat(from.get(), &info) != 0)
    return file_error("cannot read file '" + name + "'", errno);
  if (!S_ISREG(info.st_mode))
    return fail(errc::invalid_argument, "'" + name + "' is not a file");
  auto target = sandbox / copy.to;
  if (auto code = make_directories(target.parent_path(), 0755))
    return file_error("cannot make '" + target.parent_path().string() + "'",
                      code.value());
  auto mode = (info.st_mode & 0777) | S_IRUSR | S_IWUSR;
  if (copy.executable)
    mode |= S_IXUSR | S_IXGRP | S_IXOTH;
  unique_fd to{
    ::open(target.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!to)
    return errno == EEXIST
             ? fail(errc::invalid_argument, "two files would be '"
                                              + copy.to.string()
                                              + "' in the sandbox")
             : file_error("cannot write '" + target.string() + "'", errno);
  if (auto err = copy_bytes(from.get(), to.get(), name))
    return err;
  if (::fchmod(to.get(), mode) != 0)
    return file_error("cannot set the mode of '" + target.string() + "'",
                      errno);
  return {};
}

class posix_sandbox_files final : public sandbox_files {
public:
  result<sandbox_prepared> prepare(const sandbox_prepare& what) override {
    auto plan = plan_command_files(what.command, what.fetcher_copies);
    if (!plan)
      return plan.error();
    std::optional<user_ids> user;
    // Root's tasks must not get the group that their agent was started with.
    static const bool root_in_other_group = ::geteuid() == 0
                                            && ::getegid() != 0;
    if (!what.user.empty() || root_in_other_group) {
      auto found = look_up_user(what.user);
      if (!found)
        return found.error();
      user = std::move(*found);
    }
    if (auto err = make_sandbox(what.sandbox, user))
      return err;
    for (const auto& volume : what.volumes)
      if (auto err = reclaim_volume(volume.directory, what.sandbox))
        return err;
    if (auto err = link_old_and_added_volumes(what, user))
      return err;
    if (!plan->copies.empty()) {
      thread_rights rights;
      if (user)
        if (auto err = rights.take(*user))
          return err;
      for (auto& copy : plan->copies)
        if (auto err = copy_file(what.sandbox, copy))
          return err;
    }
    return sandbox_prepared{std::move(plan->steps)};
  }

  result<session::FileChunk> read(const sandbox_read& what) override {
    auto name = "file '" + what.path + "'";
    if (!is_inside(what.path))
      return fail(errc::invalid_argument,
                  name + ": the path must be relative to the sandbox, and "
                    + "stay in it");
    auto sandbox = open_directory(what.sandbox);
    if (!sandbox)
      return errno == ENOENT
               ? fail(errc::not_found, "the sandbox is gone: it was removed "
                                       "by age or because the disk ran low, "
                                       "or the task never started")
               : file_error("cannot open the sandbox", errno);
    unique_fd file{open_beneath(sandbox.get(), what.path)};
    auto error = errno;
    if (what.spans_rotations)
      if (auto segment = find_log_segment(sandbox.get(), what, file))
        return read_segment(*segment, what, name);
    errno = error;
    if (!file)
      return errno == EXDEV || errno == ELOOP ? fail(
               errc::invalid_argument, name + " leads out of the sandbox")
                                              : file_error(name, errno);
    struct stat info {};
    if (::fstat(file.get(), &info) != 0)
      return file_error(name, errno);
    if (!S_ISREG(info.st_mode))
      return fail(errc::invalid_argument, name + " is not a plain file");
    return read_part(file.get(), info.st_size, what, name);
  }

  status write(const sandbox_write& what) override {
    return write_config_files(what);
  }

  result<sandbox_inventory> list(const fs::path& root) override {
    sandbox_inventory found;
    // The root alone may be a link or a mount: an operator has made it one.
    auto top = open_directory(root);
    if (!top && errno == ENOENT)
      return found;
    if (!top)
      return file_error("cannot look at '" + root.string() + "'", errno);
    found.disk_used = disk_used(root);
    list_below(top, root, 1, found.sandboxes);
    return found;
  }

  double disk_used(const fs::path& root) override {
    struct statvfs disk {};
    if (::statvfs(root.c_str(), &disk) != 0)
      return 0;
    auto used = [](auto free, auto all) {
      return all == 0
               ? 0.0
               : 1.0 - static_cast<double>(free) / static_cast<double>(all);
    };
    return std::max(used(disk.f_bavail, disk.f_blocks),
                    used(disk.f_favail, disk.f_files));
  }

  status mark_idle(const fs::path& sandbox, wall_time since) override {
    timespec times[2]{};
    times[0].tv_sec = times[1].tv_sec
      = std::chrono::system_clock::to_time_t(since);
    if (::utimensat(AT_FDCWD, sandbox.c_str(), times, AT_SYMLINK_NOFOLLOW) != 0)
      return file_error("cannot touch '" + sandbox.string() + "'", errno);
    return {};
  }

  status remove(const fs::path& sandbox) override {
    auto root = root_of_sandbox(sandbox);
    auto above = open_directory(root);
    if (above)
      above = open_plain_directory(
        above.get(), sandbox.parent_path().lexically_relative(root));
    if (!above && errno == ENOENT)
      return {};
    if (!above)
      return file_error("cannot reach '" + sandbox.string() + "'", errno);
    if (auto code = remove_tree(above.get(), sandbox.filename()))
      return file_error("cannot remove '" + sandbox.string() + "'",
                        code.value());
    // Each only goes if it is empty.
    auto parent = sandbox.parent_path();
    for (int level = 1; level < sandbox_depth; ++level) {
      if (::rmdir(parent.c_str()) != 0)
        break;
      parent = parent.parent_path();
    }
    return {};
  }

private:
  /// A task of the agent's own user can lock the directories above its sandbox.
  static void restore_mode(const unique_fd& directory, const fs::path& name) {
    struct stat info {};
    if (::fstatat(directory.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW)
          == 0
        && S_ISDIR(info.st_mode) && (info.st_mode & S_IRWXU) != S_IRWXU)
      ::fchmodat(directory.get(), name.c_str(), 0755, AT_SYMLINK_NOFOLLOW);
  }

  static void list_below(const unique_fd& directory, const fs::path& path,
                         int depth, std::vector<idle_sandbox>& found) {
    std::error_code code;
    for (fs::directory_iterator at{path, code};
         !code && at != fs::directory_iterator{}
         && found.size() < sandbox_list_limit;
         at.increment(code)) {
      auto name = at->path().filename();
      struct stat info {};
      if (name == probe_element)
        continue;
      if (depth < sandbox_depth) {
        if (depth > 1)
          restore_mode(directory, name);
        if (auto below = open_plain_directory(directory.get(), name))
          list_below(below, at->path(), depth + 1, found);
      } else if (::lstat(at->path().c_str(), &info) == 0) {
        // Also what a task has put in the place of its sandbox.
        found.push_back({at->path(), std::chrono::system_clock::from_time_t(
                                       info.st_mtim.tv_sec)});
      }
    }
  }

  static status make_sandbox(const fs::path& sandbox,
                             const std::optional<user_ids>& user) {
    // Somebody may remove an empty parent in between: see remove.
    for (int attempt = 0;; ++attempt) {
      // Tasks of all users must get through to their own sandboxes.
      auto code = make_directories(sandbox.parent_path(), 0755);
      if (!code)
        code = make_directories(sandbox, 0750);
      if (!code)
        break;
      if (attempt >= 3)
        return file_error("cannot make '" + sandbox.string() + "'",
                          code.value());
    }
    if (user && ::chown(sandbox.c_str(), user->uid, user->gid) != 0)
      return file_error("cannot give '" + sandbox.string() + "' to its user",
                        errno);
    return {};
  }

  static result<session::FileChunk> read_segment(const log_segment& segment,
                                                 sandbox_read what,
                                                 const std::string& name) {
    auto wanted
      = what.offset < 0 ? segment.stream_bytes + what.offset : what.offset;
    what.offset = std::max(wanted - segment.offset, int64_t{0});
    auto chunk = read_part(segment.file.get(), segment.bytes, what, name);
    if (chunk) {
      chunk->set_offset(segment.offset + chunk->offset());
      chunk->set_size(segment.stream_bytes);
    }
    return chunk;
  }

  static result<session::FileChunk> read_part(int file, int64_t size,
                                              const sandbox_read& what,
                                              const std::string& name) {
    auto begin = what.offset < 0 ? std::max(int64_t{0}, size + what.offset)
                                 : std::min(what.offset, size);
    auto length = std::min(static_cast<int64_t>(what.length), size - begin);
    session::FileChunk chunk;
    chunk.set_offset(begin);
    auto& data = *chunk.mutable_data();
    data.resize(static_cast<size_t>(std::max(int64_t{0}, length)));
    size_t done = 0;
    while (done < data.size()) {
      auto got = ::pread(file, data.data() + done, data.size() - done,
                         begin + static_cast<int64_t>(done));
      if (got < 0 && errno == EINTR)
        continue;
      if (got < 0)
        return file_error(name, errno);
      if (got == 0)
        break;
      done += static_cast<size_t>(got);
    }
    data.resize(done);
    chunk.set_size(size);
    return chunk;
  }
};

class no_sandbox_files final : public sandbox_files {
public:
  result<sandbox_prepared> prepare(const sandbox_prepare&) override {
    return sandbox_prepared{};
  }

  result<session::FileChunk> read(const sandbox_read& what) override {
    return fail(errc::not_found,
                "file '" + what.path + "': this agent keeps no files");
  }

  status write(const sandbox_write&) override {
    return {};
  }

  result<sandbox_inventory> list(const fs::path&) override {
    return sandbox_inventory{};
  }

  double disk_used(const fs::path&) override {
    return 0;
  }

  status mark_idle(const fs::path&, wall_time) override {
    return {};
  }

  status remove(const fs::path&) override {
    return {};
  }
};

} // namespace

std::unique_ptr<sandbox_files> make_posix_sandbox_files() {
  return std::make_unique<posix_sandbox_files>();
}

std::unique_ptr<sandbox_files> make_no_sandbox_files() {
  return std::make_unique<no_sandbox_files>();
}

} // namespace agora
