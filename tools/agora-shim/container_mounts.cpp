// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/container_mounts.hpp"

#include "runtime/process/user_namespace.hpp"
#include "tools/agora-shim/disk_covers.hpp"
#include "tools/agora-shim/user_files.hpp"

#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <fcntl.h>

namespace agora::shim {

namespace {

using mount_kind = mount_spec::kind;

bool set_read_only(const isolation_spec& spec, int at, const char* path,
                   unsigned flags) {
  mount_attr wanted{};
  wanted.attr_set = MOUNT_ATTR_RDONLY;
  // What the host mounts below it later would arrive writable.
  wanted.propagation = spec.is_tenants ? MS_PRIVATE : 0;
  return mount_setattr(at, path, flags, &wanted, sizeof(wanted)) == 0;
}

bool restrict_bind(int tree, const std::string& options) {
  mount_attr wanted{};
  for (auto [name, flag] :
       {std::pair<const char*, uint64_t>{"nosuid", MOUNT_ATTR_NOSUID},
        {"nodev", MOUNT_ATTR_NODEV},
        {"nosymfollow", MOUNT_ATTR_NOSYMFOLLOW},
        {"noexec", MOUNT_ATTR_NOEXEC}})
    if (options.find(name) != std::string::npos)
      wanted.attr_set |= flag;
  if (options.find("private") != std::string::npos)
    wanted.propagation = MS_PRIVATE;
  return mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &wanted,
                       sizeof(wanted))
         == 0;
}

/// A copy of the source's mounts that is attached nowhere, so it outlasts the
/// host's root.
unique_fd detach_source(const launch_plan& plan, const mount_spec& wanted,
                        int users) {
  const unique_fd base{open(wanted.base.c_str(), O_PATH | O_CLOEXEC)};
  if (!base)
    return {};
  auto is_mapped = wanted.what == mount_kind::mapped_bind;
  if (wanted.creates_source) {
    const user_rights rights{plan, wanted.source_is_users, is_mapped};
    if (!make_within(base.get(), wanted.source,
                     wanted.source_is_shared ? 0777 : 0755))
      return {};
  }
  auto source = wanted.source.empty()
                  ? unique_fd{dup(base.get())}
                  : open_within(base.get(), wanted.source, O_PATH);
  if (!source)
    return {};
  constexpr unsigned all_of_it = AT_EMPTY_PATH | AT_RECURSIVE;
  unique_fd tree{open_tree(source.get(), "",
                           OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | all_of_it)};
  if (tree && wanted.read_only
      && !set_read_only(plan.isolation, tree.get(), "", all_of_it))
    return {};
  if (tree && !wanted.options.empty()
      && !restrict_bind(tree.get(), wanted.options))
    return {};
  if (tree && is_mapped && !map_owners(tree.get(), users))
    return {};
  return tree;
}

bool detach_sources(const launch_plan& plan, int users, bool two_way,
                    std::vector<unique_fd>& trees, start_failure& failure) {
  for (size_t i = 0; i < trees.size(); ++i) {
    const auto& wanted = plan.isolation.mounts[i];
    if ((wanted.what == mount_kind::bind
         || wanted.what == mount_kind::mapped_bind)
        && (wanted.options == "two-way") == two_way
        && !(trees[i] = detach_source(plan, wanted, users)))
      return failure.set(start_step::mount, wanted.base + "/" + wanted.source);
  }
  return true;
}

/// The root of an overlay has the owner and mode of its upper directory.
bool make_upper_directory(const char* image_root, uint32_t root_id) {
  auto on_host = [&](uint32_t id) {
    return root_id + (root_id == 0 || id < mapped_ids ? id : 0);
  };
  // An image that was packed from a private directory must run as any user.
  constexpr mode_t least_mode = 0755;
  struct stat root {};
  return stat(image_root, &root) == 0 && mkdir("upper", 0700) == 0
         && chown("upper", on_host(root.st_uid), on_host(root.st_gid)) == 0
         && chmod("upper", (root.st_mode & ALLPERMS) | least_mode) == 0;
}

bool pivot_here() {
  return syscall(SYS_pivot_root, ".", ".") == 0 && umount2(".", MNT_DETACH) == 0
         && chdir("/") == 0;
}

/// Those of a stacked image, the uppermost first, each after a colon.
/// runtime/isolation/image_layers.hpp has the layout.
std::string image_layers() {
  std::string layers;
  for (int number = 1;; ++number) {
    auto link = "image/" + std::to_string(number);
    // A layer that is gone must fail the mount, not end the list.
    if (struct stat info{}; lstat(link.c_str(), &info) != 0)
      return layers;
    layers.insert(0, ":" + link + "/rootfs");
  }
}

bool enter_overlay(const isolation_spec& spec, int users) {
  if (chdir(spec.overlay.c_str()) != 0)
    return false;
  // Relative paths: the work directory's may have commas or colons, and the
  // options have 4096 bytes.
  auto lower = image_layers();
  const auto* image_root = lower.empty() ? "image/rootfs" : "image/top";
  // One mount of the whole cache maps the owners in all layers.
  const auto* mapped = lower.empty() ? image_root : "image/../..";
  auto layers
    = "lowerdir=" + (image_root + lower) + ",upperdir=upper,workdir=work";
  // Some kernels would leave a changed file's contents in the image, and a
  // volume that is made of the upper directory would have zeros there.
  if (spec.docker.keeps_files)
    layers += ",metacopy=off";
  auto mount_with = [](const std::string& options) {
    return mount("overlay", "root", "overlay", MS_NODEV, options.c_str()) == 0;
  };
  // Without `volatile`, the unmount would sync the whole disk. With it, fsync
  // does nothing, so a power loss would damage files that are kept.
  return (make_upper_directory(image_root, spec.root_id)
          || (spec.docker.keeps_files && errno == EEXIST))
         && (spec.root_id == 0 || mount_mapped(mapped, mapped, users))
         && mkdir("work", 0700) == 0 && mkdir("root", 0700) == 0
         && ((!spec.docker.keeps_files && mount_with(layers + ",volatile"))
             || mount_with(layers))
         && chdir("root") == 0
         && (spec.devices.hooks.empty() ? pivot_here() : chroot(".") == 0);
}

bool create_target(int root, const std::string& target, int tree) {
  struct stat source {};
  if (tree < 0 || fstat(tree, &source) != 0 || S_ISDIR(source.st_mode))
    return make_within(root, target);
  if (open_within(root, target, O_PATH))
    return true;
  auto name = target.rfind('/') + 1;
  if (!make_within(root, target.substr(0, name)))
    return false;
  // In many images, /etc/resolv.conf is a link to nothing.
  unlinkat(open_within(root, target.substr(0, name), O_PATH).get(),
           &target[name], 0);
  auto made = open_within(root, target, O_RDONLY | O_CREAT, 0644);
  // By this time, a bind's volume does not take it for a service's write.
  constexpr std::array<timespec, 2> never{};
  futimens(made.get(), never.data());
  return static_cast<bool>(made);
}

bool mount_devices() {
  struct device {
    const char* path;
    unsigned major;
    unsigned minor;
  };
  constexpr auto devices = std::to_array<device>({{"/dev/null", 1, 3},
                                                  {"/dev/zero", 1, 5},
                                                  {"/dev/full", 1, 7},
                                                  {"/dev/random", 1, 8},
                                                  {"/dev/urandom", 1, 9},
                                                  {"/dev/tty", 5, 0}});
  auto made
    = mount("tmpfs", "/dev", "tmpfs", MS_NOSUID, "mode=755,size=64m") == 0;
  for (const auto& [path, major, minor] : devices)
    made = made && mknod(path, S_IFCHR | 0666, makedev(major, minor)) == 0;
  return made && symlink("/proc/self/fd", "/dev/fd") == 0
         && symlink("/proc/self/fd/0", "/dev/stdin") == 0
         && symlink("/proc/self/fd/1", "/dev/stdout") == 0
         && symlink("/proc/self/fd/2", "/dev/stderr") == 0
         && symlink("pts/ptmx", "/dev/ptmx") == 0;
}

/// Programs look for these, but an image may have its own.
void add_docker_files() {
  mknod("/.dockerenv", S_IFREG | 0755, 0);
  mkdir("/etc", 0755);
  [[maybe_unused]] auto linked = symlink("/proc/mounts", "/etc/mtab");
}

bool make_device_file(const launch_plan& plan, int root,
                      const device_file& file) {
  const auto* path = file.path.c_str();
  auto root_id = plan.isolation.root_id;
  auto owner = file.uid == device_file::tasks_user ? plan.user.header->uid
                                                   : root_id + file.uid;
  unlink(path);
  return make_within(root, file.path.substr(0, file.path.rfind('/')))
         && mknod(path, (file.device.is_block ? S_IFBLK : S_IFCHR) | file.mode,
                  makedev(file.device.major, file.device.minor))
              == 0
         && chown(path, owner, root_id + file.gid) == 0;
}

bool mount_file_system(const mount_spec& wanted) {
  constexpr std::string_view no_execution = "noexec,";
  auto options = wanted.options;
  unsigned long flags = MS_NOSUID;
  if (wanted.read_only)
    flags |= MS_RDONLY;
  if (wanted.source != "devpts")
    flags |= MS_NODEV;
  if (options.starts_with(no_execution)) {
    flags |= MS_NOEXEC;
    options.erase(0, no_execution.size());
  }
  return mount(wanted.source.c_str(), wanted.target.c_str(),
               wanted.source.c_str(), flags, options.c_str())
         == 0;
}

/// An init step may have put something else in the place of /dev/null.
bool cover_with_null(const char* target) {
  const unique_fd null{
    open_tree(AT_FDCWD, "/dev/null", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC)};
  struct stat info {};
  auto is_null = fstat(null.get(), &info) == 0 && info.st_rdev == makedev(1, 3);
  errno = ENODEV;
  return is_null
         && move_mount(null.get(), "", AT_FDCWD, target,
                       MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS)
              == 0;
}

bool attach(const isolation_spec& spec, const mount_spec& wanted, int tree) {
  const auto* target = wanted.target.c_str();
  switch (wanted.what) {
    case mount_kind::bind:
    case mount_kind::mapped_bind:
      return move_mount(tree, "", AT_FDCWD, target,
                        MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS)
             == 0;
    case mount_kind::file_system:
      return mount_file_system(wanted);
    case mount_kind::devices:
      return mount_devices();
    case mount_kind::make_read_only:
      // EINVAL: it is no mount yet.
      return set_read_only(spec, AT_FDCWD, target, AT_RECURSIVE)
             || errno == ENOENT
             || (errno == EINVAL
                 && mount(target, target, nullptr, MS_BIND | MS_REC, nullptr)
                      == 0
                 && set_read_only(spec, AT_FDCWD, target, AT_RECURSIVE));
    case mount_kind::hide:
      return (spec.docker.is_process_one && !spec.init_steps.empty()
                ? cover_with_null(target)
                : mount("/dev/null", target, nullptr, MS_BIND, nullptr) == 0)
             || errno == ENOENT
             || mount("tmpfs", target, "tmpfs", MS_RDONLY, nullptr) == 0;
    case mount_kind::cover:
      // Copies of the mounts below it would keep other tasks' devices busy.
      if (wanted.options == "detach")
        umount2(target, MNT_DETACH);
      // A failed disk has nothing to hide, and must not stop every task.
      return cover_directory(target) || errno == ENOENT || errno == EIO;
    case mount_kind::keep_writable:
      return mount(target, target, nullptr, MS_BIND, nullptr) == 0
             || errno == ENOENT;
    case mount_kind::cover_disk:
    case mount_kind::cover_cached:
    case mount_kind::directory:
      break;
  }
  return true;
}

} // namespace

bool set_up_mounts(const launch_plan& plan, int users, start_failure& failure) {
  const auto& spec = plan.isolation;
  umask(0);
  std::vector<unique_fd> trees(spec.mounts.size());
  if (!detach_sources(plan, users, true, trees, failure))
    return false;
  // The host's later mounts show here. Ours show there only below the two-way
  // sources, which were copied before this.
  if (mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
    return failure.set(start_step::mount, "/");
  if (!detach_sources(plan, users, false, trees, failure))
    return false;
  // Other mounts could hide the links in the disks' paths.
  cover_disks(spec);
  // Hooks are programs of the host that see the container's mounts.
  const unique_fd host_root{
    spec.devices.hooks.empty() ? -1 : open("/", O_PATH | O_CLOEXEC)};
  // From here on, the links of an image resolve within it.
  if (!spec.overlay.empty() && !enter_overlay(spec, users))
    return failure.set(start_step::mount, "overlay");
  // Its own cgroups take this place. Mounts that are merely covered would stay
  // in /proc/self/mountinfo, and mislead the runtimes that look there.
  if (spec.is_tenants && spec.overlay.empty())
    umount2("/sys/fs/cgroup", MNT_DETACH);
  // A link could move them, and the masks with them.
  for (const auto* path : {"/dev", "/proc", "/sys"})
    if (struct stat info{}; lstat(path, &info) == 0 && !S_ISDIR(info.st_mode)) {
      errno = ENOTDIR;
      return failure.set(start_step::mount, path);
    }
  // Mount points and new file systems belong to the container's root.
  if (spec.root_id != 0)
    create_files_as(spec.root_id, spec.root_id);
  if (spec.docker.is_on)
    add_docker_files();
  const unique_fd root{open("/", O_PATH | O_CLOEXEC)};
  for (size_t i = 0; i < trees.size(); ++i) {
    const auto& wanted = spec.mounts[i];
    if (wanted.creates_target) {
      const user_rights rights{plan, wanted.target_is_users};
      if (!create_target(root.get(), wanted.target, trees[i].get()))
        return failure.set(start_step::mount, wanted.target);
    }
    if (!attach(spec, wanted, trees[i].get()))
      return failure.set(start_step::mount, wanted.target);
    // At once, while no volume or link can lead out of the new /dev.
    if (wanted.what == mount_kind::devices)
      for (const auto& file : spec.devices.files)
        if (!make_device_file(plan, root.get(), file))
          return failure.set(start_step::mount, file.path);
  }
  return spec.devices.hooks.empty()
         || (fchdir(host_root.get()) == 0 && chroot(".") == 0)
         || failure.set(start_step::mount, "/");
}

bool mount_own_proc(const isolation_spec& spec) {
  auto proc = std::find_if(spec.mounts.rbegin(), spec.mounts.rend(),
                           [](const mount_spec& one) {
                             return one.target == "/proc";
                           });
  return proc != spec.mounts.rend()
         && std::all_of(
           proc.base() - 1, spec.mounts.end(), [&](const auto& one) {
             return !one.target.starts_with("/proc") || attach(spec, one, -1);
           });
}

bool seal_root(const isolation_spec& spec, start_failure& failure) {
  if (!spec.devices.hooks.empty()
      && (chdir((spec.overlay + "/root").c_str()) != 0 || !pivot_here()))
    return failure.set(start_step::mount, "overlay");
  return !spec.read_only_root || set_read_only(spec, AT_FDCWD, "/", 0)
         || failure.set(start_step::mount, "/");
}

} // namespace agora::shim
