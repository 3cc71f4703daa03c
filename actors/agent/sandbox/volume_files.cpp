// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/volume_files.hpp"

#include "actors/agent/sandbox/data_marks.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/thread_rights.hpp"
#include "actors/agent/sandbox/tree_removal.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <system_error>
#include <unistd.h>

namespace agora {

namespace {

/// No role has this directory: path_element escapes a leading dot.
constexpr auto trash_element = ".trash";

status sync_entries(const std::filesystem::path& directory) {
  auto opened = open_directory(directory);
  if (!opened || ::fsync(opened.get()) != 0)
    return path_failure("sync", directory, errno);
  return {};
}

/// An app that started on a new directory would pass for working, and its
/// clients would write to a database that a restore then replaces.
status check_has_data(const volume_link& volume, bool is_demanded) {
  auto is_lost = volume.data_id.value_or("").empty()
                   ? (is_demanded || volume.data_id)
                       && ::access(volume.directory.c_str(), F_OK) != 0
                   : adopt_data(volume.directory).empty();
  if (!is_lost)
    return {};
  auto id = volume.directory.filename().string();
  return codes::error(errc::not_found, codes::data_lost,
                      "the agent no longer has the data of volume " + id
                        + "; `agora volume restore --all` brings back a "
                          "backup, and `agora volume forget "
                        + id + "` starts it empty");
}

status make_volume(const volume_link& volume,
                   const std::optional<user_ids>& user) {
  auto parent = volume.directory.parent_path();
  if (auto code = make_directories(parent, 0755))
    return path_failure("make", parent, code.value());
  auto data_id = adopt_data(volume.directory);
  // See make_blank_volume.
  if (struct stat info{};
      ::lstat(volume.directory.c_str(), &info) == 0 && info.st_mtime == 0) {
    unmark_data(volume.directory);
    ::rmdir(volume.directory.c_str());
  }
  auto is_new = ::mkdir(volume.directory.c_str(), 0750) == 0;
  if (!is_new && errno != EEXIST)
    return path_failure("make volume", volume.directory, errno);
  mark_data(volume.directory, data_id);
  if (user && (is_new || !volume.shared)
      && ::lchown(volume.directory.c_str(), user->uid, user->gid) != 0)
    return path_failure("change the owner of volume", volume.directory, errno);
  // What a task syncs in its volume must not be lost with the way to it.
  return is_new ? sync_upwards(parent, 3) : status{};
}

} // namespace

status path_failure(const char* what, const std::filesystem::path& path,
                    int number) {
  return fail(errc::io_failed,
              std::string{"cannot "} + what + " '" + path.string()
                + "': " + std::generic_category().message(number));
}

std::filesystem::path volume_root(const std::filesystem::path& work_dir) {
  return work_dir / "volumes";
}

std::filesystem::path volume_directory(const std::filesystem::path& work_dir,
                                       std::string_view role,
                                       std::string_view id,
                                       const std::string& disk) {
  return (disk.empty() ? volume_root(work_dir) : disk_link(work_dir, disk))
         / path_element(role) / path_element(id);
}

std::filesystem::path volume_directory(const std::filesystem::path& work_dir,
                                       const resource_tag& volume) {
  return volume_directory(work_dir, volume.role(), volume.volume()->id,
                          volume.source() != nullptr ? volume.source()->root
                                                     : "");
}

status sync_upwards(std::filesystem::path directory, int levels) {
  for (; levels > 0; --levels, directory = directory.parent_path())
    if (auto err = sync_entries(directory))
      return err;
  return {};
}

status link_volumes(const sandbox_prepare& what,
                    const std::optional<user_ids>& user) {
  if (what.volumes.empty())
    return {};
  for (const auto& volume : what.volumes) {
    if (auto err = check_disk_of(volume.directory))
      return err;
    if (auto err = check_has_data(volume, what.command.needs_volume_data()))
      return err;
    if (auto err = make_volume(volume, user))
      return err;
  }
  thread_rights rights;
  if (user)
    if (auto err = rights.take(*user))
      return err;
  for (const auto& volume : what.volumes) {
    auto link = (what.sandbox / volume.container_path).lexically_normal();
    link = link.has_filename() ? link : link.parent_path();
    auto code = make_directories(link.parent_path(), 0755);
    if (!code)
      std::filesystem::create_directory_symlink(volume.directory, link, code);
    if (code)
      return path_failure("link a volume at", link, code.value());
  }
  return {};
}

status make_blank_volume(const std::filesystem::path& directory) {
  const std::array<timespec, 2> never{};
  ::rmdir(directory.c_str());
  if (::mkdir(directory.c_str(), 0750) == 0
      && ::utimensat(AT_FDCWD, directory.c_str(), never.data(), 0) == 0)
    return {};
  return errno == EEXIST ? status{}
                         : path_failure("make volume", directory, errno);
}

status move_volume(const std::filesystem::path& from,
                   const std::filesystem::path& to) {
  struct stat info {};
  if (::lstat(from.c_str(), &info) != 0)
    return errno == ENOENT ? status{}
                           : path_failure("look at volume", from, errno);
  auto parent = to.parent_path();
  if (auto code = make_directories(parent, 0700))
    return path_failure("make", parent, code.value());
  // Renaming a directory needs the right to write in it.
  if (S_ISDIR(info.st_mode))
    ::chmod(from.c_str(), info.st_mode | S_IRWXU);
  if (std::rename(from.c_str(), to.c_str()) != 0)
    return path_failure("move volume", from, errno);
  for (const auto& changed : {parent.parent_path(), parent, from.parent_path()})
    if (auto err = sync_entries(changed))
      return err;
  return {};
}

status remove_volume(const std::filesystem::path& directory) {
  struct stat info {};
  if (::lstat(directory.c_str(), &info) != 0)
    return errno == ENOENT ? status{}
                           : path_failure("look at volume", directory, errno);
  unmark_data(directory);
  return move_volume(directory, directory.parent_path().parent_path()
                                  / trash_element
                                  / std::to_string(info.st_ino));
}

status purge_volumes(const std::filesystem::path& root) {
  // On a full disk it could not be made when it is needed.
  ::mkdir((root / trash_element).c_str(), 0700);
  auto trash = open_directory(root / trash_element, O_NOFOLLOW);
  status failed;
  std::error_code code;
  for (std::filesystem::directory_iterator at{root / trash_element, code};
       trash && !code && at != std::filesystem::directory_iterator{};
       at.increment(code))
    if (auto left = remove_tree(trash.get(), at->path().filename()))
      failed = path_failure("delete", at->path(), left.value());
  return failed;
}

} // namespace agora
