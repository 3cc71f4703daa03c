// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/volume_disks.hpp"

#include "actors/agent/sandbox/mount_table.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// No role has such a directory: path_element escapes a leading dot.
constexpr auto disk_link_prefix = ".disk.";

status disk_error(const fs::path& path, int number) {
  return fail(errc::io_failed,
              path.string() + ": " + std::generic_category().message(number));
}

/// A path disk may be any directory. Only the host's configuration tells that
/// it is a bare mount point, whose volumes would vanish below the real disk.
status check_configured_mounts(const fs::path& root) {
  std::error_code code;
  auto real_root = fs::canonical(root, code);
  const mount_table mounted{read_small_file("/proc/self/mountinfo")};
  for (const auto& point : configured_mount_points("/etc"))
    // A chroot has no mount at "/".
    if (point != "/"
        && (is_at_or_below(root, point) || is_at_or_below(real_root, point)))
      if (auto real = fs::canonical(point, code);
          mounted.find(real).target != real)
        return fail(errc::io_failed, "nothing is mounted at " + point.string()
                                       + "; mount it, or remove its entry in "
                                         "/etc/fstab or its mount unit");
  return {};
}

/// The kernel's flag, which old kernels lack, also tells a bind mount.
status check_disk_root(const disk_source& disk) {
  struct statx own {};
  struct statx above {};
  if (::statx(AT_FDCWD, disk.root.c_str(), 0, 0, &own) != 0
      || ::statx(AT_FDCWD, (disk.root + "/..").c_str(), 0, 0, &above) != 0)
    return disk_error(disk.root, errno);
  if (disk.type == disk_source::kind::mount
      && (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0
      && own.stx_dev_major == above.stx_dev_major
      && own.stx_dev_minor == above.stx_dev_minor)
    return fail(errc::io_failed, "nothing is mounted at " + disk.root);
  return disk.type == disk_source::kind::mount
           ? status{}
           : check_configured_mounts(disk.root);
}

status make_disk_link(const fs::path& link, const std::string& root) {
  auto all = disk_directory(root);
  if (auto code = make_directories(all, 0711))
    return disk_error(all, code.value());
  if (struct stat info{};
      ::lstat(all.c_str(), &info) != 0 || info.st_uid != ::geteuid())
    return fail(errc::io_failed, all.string() + " belongs to another user");
  if (auto code = make_directories(link.parent_path(), 0755))
    return disk_error(link.parent_path(), code.value());
  auto own = (all / "XXXXXX").string();
  if (::mkdtemp(own.data()) == nullptr)
    return disk_error(all, errno);
  // The link comes last, so that a crash cannot leave it dangling.
  auto err = ::chmod(own.c_str(), 0755) == 0 ? sync_upwards(own, 3)
                                             : disk_error(own, errno);
  if (!err && ::symlink(own.c_str(), link.c_str()) != 0)
    err = disk_error(link, errno);
  if (!err)
    return sync_upwards(link.parent_path(), 2);
  ::rmdir(own.c_str());
  return err;
}

} // namespace

status check_disk_link(const fs::path& link) {
  std::error_code code;
  auto own = fs::read_symlink(link, code);
  if (code == std::errc::no_such_file_or_directory)
    return fail(
      errc::not_found,
      "the volume's disk has never been usable; `agora volumes` says why");
  if (code)
    return disk_error(link, code.value());
  // A network file system may answer `access` from its cache.
  if (struct statvfs space{};
      ::access(own.c_str(), W_OK) == 0 && ::statvfs(own.c_str(), &space) == 0)
    return {};
  if (errno != ENOENT)
    return disk_error(own, errno);
  return fail(
    errc::io_failed,
    own.string()
      + " is missing; mount the disk or, if its data is lost for good, remove "
      + link.string());
}

fs::path disk_directory(const std::string& root) {
  return fs::path{root} / "agora-volumes";
}

fs::path disk_link(const fs::path& work_dir, const std::string& root) {
  return volume_root(work_dir) / (disk_link_prefix + path_element(root));
}

bool is_disk_link(const fs::path& path) {
  return path.filename().native().starts_with(disk_link_prefix);
}

fs::path disk_link_of(const fs::path& volume) {
  auto root = volume.parent_path().parent_path();
  return is_disk_link(root) ? root : fs::path{};
}

std::set<fs::path> stored_disk_links(const fs::path& work_dir) {
  std::set<fs::path> all;
  std::error_code code;
  for (fs::directory_iterator at{volume_root(work_dir), code};
       !code && at != fs::directory_iterator{}; at.increment(code))
    if (is_disk_link(at->path()))
      all.insert(at->path());
  return all;
}

status claim_disk(const fs::path& work_dir, const disk_source& disk) {
  auto link = disk_link(work_dir, disk.root);
  if (auto err = check_disk_link(link); !err || code_of(err) != errc::not_found)
    return err;
  if (auto err = check_disk_root(disk))
    return err;
  return make_disk_link(link, disk.root);
}

status check_disk_of(const fs::path& volume) {
  auto link = disk_link_of(volume);
  return link.empty() ? status{} : check_disk_link(link);
}

} // namespace agora
