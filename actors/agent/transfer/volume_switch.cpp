// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/volume_switch.hpp"

#include "actors/agent/sandbox/file_changes.hpp"
#include "actors/agent/sandbox/retained_volumes.hpp"
#include "actors/agent/transfer/tree_listing.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/contract/restore_states.hpp"

#include <sys/stat.h>

namespace agora {

namespace {

bool is_on_disk(const std::filesystem::path& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

/// Tells a staged volume that was put in place from one that was never filled.
std::filesystem::path sealed_mark(const std::filesystem::path& staged) {
  return staged.parent_path() / (".sealed." + staged.filename().string());
}

} // namespace

// The transfer owns the retained data. If the framework did, a later launch
// here could get that outdated copy back.
volume_switch::volume_switch(const std::filesystem::path& work_dir,
                             const std::string& transfer,
                             const resource_tag& volume)
  : staged(staging_directory(work_dir, transfer, volume)),
    live{volume_directory(work_dir, volume), replaced_owner(transfer),
         system_wall_clock()(), std::string{volume.role()},
         volume.volume()->id} {
  // nop
}

status volume_switch::seal() const {
  // The first launch chooses the owner only of a volume that has no directory.
  if (::mknod(staged.c_str(), S_IFREG | 0600, 0) != 0 && errno != EEXIST)
    return path_failure("make", staged, errno);
  if (auto err = sync_file_system(staged.parent_path()))
    return err;
  if (auto code = make_directories(sealed_mark(staged), 0700))
    return path_failure("make", sealed_mark(staged), code.value());
  return sync_upwards(staged.parent_path(), 1);
}

bool volume_switch::is_sealed() const {
  return is_on_disk(sealed_mark(staged));
}

status volume_switch::place() const {
  auto role = live.directory.parent_path();
  struct stat info {};
  auto is_staged = ::lstat(staged.c_str(), &info) == 0;
  if (!is_sealed() || !(is_staged || is_on_disk(live.directory)))
    return path_failure("find the copy", staged, errno);
  if (!is_staged)
    return sync_upwards(role, 2);
  // The source had no data. Masters that were restored from a backup may not
  // know that an earlier move has brought it here.
  if (!S_ISDIR(info.st_mode))
    return {};
  if (auto err = retire())
    return err;
  if (auto code = make_directories(role, 0755))
    return path_failure("make", role, code.value());
  if (is_on_disk(closed_mark(staged)) && ::chmod(role.c_str(), 0700) != 0)
    return path_failure("close", role, errno);
  return move_volume(staged, live.directory);
}

status volume_switch::retire() const {
  return retain_volume(live);
}

status volume_switch::revive(const std::string& owner, bool only_checks) const {
  if (is_on_disk(staged))
    return {};
  auto path = find_retained(live.directory, owner);
  if (path.empty())
    return fail(errc::not_found, "that data is no longer retained");
  return only_checks ? status{} : move_retained(path, staged);
}

status volume_switch::put_back(const std::string& owner) const {
  auto aside = live;
  aside.owner = owner;
  if (is_sealed() && !is_on_disk(staged))
    if (auto err = retain_volume(aside))
      return err;
  // The mark goes next, or a repeat would set the old data aside too.
  if (auto err = remove_volume(sealed_mark(staged)))
    return err;
  return is_on_disk(live.directory)
           ? status{}
           : move_retained(find_retained(live.directory, live.owner),
                           live.directory);
}

status volume_switch::unstage(const std::string& owner) const {
  auto aside = live;
  aside.owner = owner;
  return retain_volume(aside, staged);
}

status volume_switch::undo() const {
  if (is_sealed() && !is_on_disk(staged))
    return retire();
  // The mark goes first, or a repeat would take the live volume for the copy.
  if (auto err = remove_volume(sealed_mark(staged)))
    return err;
  return remove_volume(staged);
}

} // namespace agora
