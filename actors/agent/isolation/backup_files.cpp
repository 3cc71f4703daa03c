// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/backup_files.hpp"

#include "actors/agent/isolation/confinement.hpp"
#include "actors/agent/sandbox/data_marks.hpp"
#include "actors/agent/sandbox/tree_removal.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "actors/agent/sandbox/worked_volumes.hpp"
#include "runtime/backup/runner_protocol.hpp"
#include "runtime/base/directories.hpp"

#include <linux/btrfs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <climits>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

// Beside the runner's files: links to what is mounted, to the snapshots, to the
// directories around copies, and to the volumes of a trial.
constexpr auto source_links = "sources";
constexpr auto snapshot_links = "snapshots";
constexpr auto copy_links = "copies";
constexpr auto scratch_links = "scratch";

/// The volume's path in a snapshot of the subvolume around it. Volumes in one
/// subvolume share the snapshot, and so show the same moment.
result<fs::path> snapshot_volume(const fs::path& own, const fs::path& volume) {
  constexpr ino_t subvolume_inode = 256;
  auto real = fs::canonical(volume);
  auto top = real;
  struct stat info {};
  for (struct statfs disk{};; top = top.parent_path()) {
    auto is_btrfs
      = ::statfs(top.c_str(), &disk) == 0 && disk.f_type == BTRFS_SUPER_MAGIC;
    if (is_btrfs && ::stat(top.c_str(), &info) == 0
        && info.st_ino == subvolume_inode)
      break;
    if (!is_btrfs || top == "/")
      return fail(errc::invalid_argument, "a snapshot needs a volume on Btrfs; "
                                          "use `files: stopped` or a command");
  }
  // Without root, a snapshot can be made but not deleted.
  if (::geteuid() != 0)
    return fail(errc::permission_denied,
                "a snapshot needs an agent that is root");
  auto name = own.filename().string() + "." + std::to_string(info.st_dev);
  auto link = own / snapshot_links / name;
  if (!fs::is_symlink(link)) {
    auto place = real.parent_path().parent_path() / ".snapshots";
    make_directories(place, 0700);
    // The link comes first, so that a crash leaves no unknown snapshot.
    fs::create_symlink(place / name, link);
    if (auto err = sync_upwards(link.parent_path(), 4))
      return err;
    auto source = open_directory(top);
    btrfs_ioctl_vol_args_v2 wanted{};
    wanted.fd = source.get();
    wanted.flags = BTRFS_SUBVOL_RDONLY;
    name.copy(wanted.name, BTRFS_SUBVOL_NAME_MAX);
    // Otherwise a file that was never synced can be empty in the snapshot.
    if (::syncfs(source.get()) != 0
        || ::ioctl(open_directory(place).get(), BTRFS_IOC_SNAP_CREATE_V2,
                   &wanted)
             != 0)
      return path_failure("take a snapshot of", top, errno);
  }
  return link / real.lexically_relative(top);
}

/// An empty directory on the volume's disk, so that a copy can share blocks.
/// Only the agent can enter the one around it: the copy has the app's owners.
result<fs::path> prepare_copy(const fs::path& own,
                              const worked_volume& volume) {
  auto place = volume.directory.parent_path().parent_path() / ".copies"
               / (own.filename().string() + "."
                  + std::to_string(std::hash<std::string>{}(volume.name)));
  // The link comes first, so that a crash leaves no unknown copy.
  fs::create_symlink(place, own / copy_links / volume.name);
  if (auto err = sync_upwards(own / copy_links, 4))
    return err;
  make_directories(place.parent_path(), 0711);
  if (auto code = make_directories(place / "data", 0700))
    return path_failure("make", place, code.value());
  return place / "data";
}

/// The directory that the runner gets for a volume.
result<fs::path> prepare_source(const fs::path& own,
                                const container_config& config,
                                const worked_volume& volume,
                                const user_ids& user) {
  const auto& path = volume.directory;
  if (auto err = check_disk_of(path))
    return err;
  if (config.volume_work->type() == v1::VolumeWork::BACKUP) {
    if (!fs::exists(path))
      return fail(errc::not_found,
                  "volume " + path.filename().string() + " has no data");
    if (!config.volume_work->has_form())
      return prepare_copy(own, volume);
    return config.volume_work->form() == v1::VolumeWork::SNAPSHOT
             ? snapshot_volume(own, path)
             : path;
  }
  auto is_trial = config.volume_work->type() == v1::VolumeWork::VERIFY;
  make_directories(path.parent_path(), is_trial ? 0755 : 0700);
  auto root_id = root_id_of(config);
  // The data may hold a container's set-user-id programs.
  if (root_id != 0 && is_trial)
    fs::permissions(path.parent_path(), fs::perms::owner_all);
  else if (root_id != 0)
    fs::create_directory(closed_mark(path));
  if (is_trial && !fs::exists(path))
    fs::create_symlink(path, own / scratch_links / path.filename());
  // If it exists, another task has filled it: two must not mix their files.
  if (::mkdir(path.c_str(), 0750) != 0
      || ::lchown(path.c_str(), user.uid - root_id, user.gid - root_id) != 0)
    return path_failure("make", path, errno);
  return path;
}

/// Tells the runner whose data it stores or tries.
void link_origin(const fs::path& work_dir, const v1::VolumeWork& work,
                 const fs::path& files) {
  if (std::array<char, HOST_NAME_MAX + 1> name{};
      ::gethostname(name.data(), HOST_NAME_MAX) == 0 && name[0] != 0)
    fs::create_symlink(name.data(), files / runner::host);
  for (const auto& one : work.volumes())
    if (auto tag = tag_from_wire(one.resource());
        tag && tag->volume() != nullptr)
      if (auto id = adopt_data(volume_directory(work_dir, *tag)); !id.empty())
        fs::create_symlink(id, files / runner::identities / one.name());
}

} // namespace

fs::path copy_of_volume(const fs::path& files, const std::string& name) {
  return files.parent_path() / copy_links / name / "data";
}

status hand_over_copies(const fs::path& files) try {
  for (const auto& link :
       fs::directory_iterator{files.parent_path() / copy_links}) {
    auto given = files / runner::volumes / link.path().filename();
    if (!fs::is_symlink(given))
      continue;
    // The runner has no mounts. Its user is the owner of its FIFOs.
    if (struct stat user{};
        ::stat((files / runner::log).c_str(), &user) != 0
        || ::chown(link.path().c_str(), user.st_uid, user.st_gid) != 0)
      return path_failure("hand over", link, errno);
    if (fs::is_empty(given) && fs::remove(given))
      make_directories(given, 0755);
  }
  return {};
} catch (const fs::filesystem_error& error) {
  return fail(errc::io_failed, error.what());
}

status make_backup_files(const fs::path& work_dir, const container_start& what,
                         bool is_mounted) try {
  const auto& work = *what.config->volume_work;
  auto files = runner_files(work_dir, what.container);
  auto own = files.parent_path();
  auto user = look_up_user(what.user);
  if (!user)
    return user.error();
  for (const auto& path :
       {files / runner::volumes, files / runner::identities, own / source_links,
        own / snapshot_links, own / copy_links, own / scratch_links})
    make_directories(path, 0755);
  link_origin(work_dir, work, files);
  if (is_mounted)
    fs::permissions(own, fs::perms::owner_all);
  else
    fs::create_symlink(files, what.sandbox / runner::directory);
  // A command may change its user, and then open /dev/stdout.
  for (const auto& fifo : {files / runner::data, files / runner::log})
    if (::mkfifo(fifo.c_str(), 0600) != 0
        || (is_mounted ? ::chmod(fifo.c_str(), 0666)
                       : ::chown(fifo.c_str(), user->uid, user->gid))
             != 0)
      return path_failure("make", fifo, errno);
  // Also on Btrfs: a snapshot can lack what a running app has not synced.
  if (work.type() == v1::VolumeWork::BACKUP && !work.has_form())
    fs::create_symlink(runner::paused_form, files / runner::form);
  for (const auto& one : worked_volumes(work_dir, work)) {
    auto source = prepare_source(own, *what.config, one, *user);
    if (!source)
      return source.error();
    fs::create_symlink(*source, own / source_links / one.name);
    // Restic reaches a linked volume only through its entries.
    if (is_mounted
        || (work.type() == v1::VolumeWork::BACKUP && work.has_form()
            && fs::is_empty(*source)))
      make_directories(files / runner::volumes / one.name, 0755);
    else
      fs::create_symlink(*source, files / runner::volumes / one.name);
  }
  return {};
} catch (const fs::filesystem_error& error) {
  return fail(errc::io_failed, error.what());
}

void add_backup_mounts(const fs::path& work_dir, const container_start& what,
                       isolation_spec& spec) {
  using enum mount_spec::kind;
  const auto& work = *what.config->volume_work;
  auto files = runner_files(work_dir, what.container);
  auto target = what.sandbox / runner::directory;
  spec.mounts.push_back({.target = target,
                         .base = files,
                         .read_only = true,
                         .target_is_users = true});
  // With nosymfollow, not even a link that replaces a directory while restic
  // reads it leads out of the volume.
  for (const auto& one : worked_volumes(work_dir, work))
    spec.mounts.push_back(
      {.what = spec.root_id != 0 ? mapped_bind : bind,
       .target = target / runner::volumes / one.name,
       .base = files.parent_path() / source_links / one.name,
       .options = "nosymfollow,nodev,nosuid",
       .read_only = work.type() == v1::VolumeWork::BACKUP,
       .creates_target = false});
}

status remove_backup_files(const fs::path& work_dir,
                           const container_id& container) {
  auto own = runner_files(work_dir, container).parent_path();
  std::error_code code;
  if (!fs::exists(own, code))
    return {};
  for (const auto& link : fs::directory_iterator{own / snapshot_links, code}) {
    auto path = fs::read_symlink(link, code);
    btrfs_ioctl_vol_args wanted{};
    path.filename().string().copy(wanted.name, BTRFS_PATH_NAME_MAX);
    if (::ioctl(open_directory(path.parent_path()).get(),
                BTRFS_IOC_SNAP_DESTROY, &wanted)
          != 0
        && errno != ENOENT)
      return path_failure("delete the snapshot", path, errno);
  }
  // Not through the trash, because the next attempt needs the room.
  for (const auto& link : fs::directory_iterator{own / copy_links, code}) {
    auto path = fs::read_symlink(link, code);
    if (auto parent = open_directory(path.parent_path()))
      if (auto left = remove_tree(parent.get(), path.filename());
          left && left != std::errc::no_such_file_or_directory)
        return path_failure("delete the copy", path, left.value());
  }
  for (const auto& link : fs::directory_iterator{own / scratch_links, code})
    if (auto err = remove_volume(fs::read_symlink(link, code)))
      return err;
  fs::remove_all(own, code);
  return {};
}

} // namespace agora
