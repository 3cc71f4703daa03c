// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/layer_unpack.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/isolation/image_layers.hpp"
#include "runtime/process/unique_fd.hpp"
#include "tools/agora-fetch/layer_check.hpp"

#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <archive.h>
#include <archive_entry.h>
#include <array>
#include <fcntl.h>
#include <fstream>
#include <map>
#include <optional>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// These leave room for the cache's own path, and for scans of the disk.
constexpr size_t layer_path_bytes_limit = 2048;
constexpr int layer_depth_limit = 200;
/// The paths of a layer's directories are held in memory.
constexpr size_t directory_names_bytes_limit = size_t{32} << 20;

status irregular_layer(const char* why) {
  return fail(needs_flattening, std::string{"a layer has "} + why);
}

/// Relative, and without "." or empty names; the root's is empty.
std::string plain_path(const char* text) {
  auto names = split_words(text == nullptr ? "" : text, "/");
  std::erase_if(names, [](auto& one) {
    return one.empty() || one == ".";
  });
  return join_words(names, "/");
}

/// Its directory and its last name.
std::pair<std::string, std::string> split_path(const std::string& path) {
  auto slash = path.rfind('/');
  if (slash == std::string::npos)
    return {"", path};
  return {path.substr(0, slash), path.substr(slash + 1)};
}

bool write_entry_data(archive* tar, archive_entry* entry, int file) {
  const void* data = nullptr;
  size_t size = 0;
  la_int64_t end = 0;
  for (la_int64_t offset = 0;;) {
    auto state = archive_read_data_block(tar, &data, &size, &offset);
    // A sparse file may end with a hole.
    if (state == ARCHIVE_EOF)
      return end == archive_entry_size(entry)
             || ::ftruncate(file, archive_entry_size(entry)) == 0;
    // A short write to a file sets no errno.
    errno = state == ARCHIVE_OK ? ENOSPC : EINVAL;
    if (state != ARCHIVE_OK
        || ::pwrite(file, data, size, offset) != static_cast<ssize_t>(size))
      return false;
    end = size > 0 ? offset + static_cast<la_int64_t>(size) : end;
  }
}

/// Writes entries as overlayfs wants them in a lower directory. A path is used
/// only if this class has made all its parents as directories, and nothing is
/// ever replaced, so no path leads through a link.
class layer_writer {
public:
  layer_writer(fs::path root, layer_use use)
    : root_(std::move(root)), use_(use) {
    directories_[""].is_entered = true;
  }

  status add(archive* tar, archive_entry* entry) {
    auto path = plain_path(archive_entry_pathname(entry));
    if (path.size() > layer_path_bytes_limit
        || std::ranges::count(path, '/') > layer_depth_limit
        || names_bytes_ > directory_names_bytes_limit)
      return irregular_layer("too long a path, or too many directories");
    auto [parent, name] = split_path(path);
    auto is_whiteout = name.starts_with(".wh.");
    if (auto err = enter(parent, is_whiteout))
      return err;
    if (is_whiteout)
      return add_whiteout(parent, name.substr(4));
    if (const auto* target = archive_entry_hardlink(entry))
      return archive_entry_size(entry) == 0
               ? add_hard_link(name, plain_path(target))
               : irregular_layer("a hard link with contents");
    name = path.empty() ? "." : name;
    auto err = archive_entry_filetype(entry) == AE_IFDIR
                 ? add_directory(path, name, entry)
                 : add_file(name, tar, entry);
    return err ? err : set_attributes(path, name, entry);
  }

  /// Sets the times of the directories, which their entries have changed.
  /// @returns the notes.
  result<std::string> finish() const {
    std::string notes;
    for (const auto& [path, one] : directories_) {
      // Whether it is a lower layer's directory depends on the entries' order.
      if (one.is_entered && is_below_opaque(path))
        return irregular_layer("an implicit directory in an opaque one");
      for (auto [applies, note] :
           {std::pair{one.is_entered, layer_note::entered},
            {!one.time, layer_note::implicit},
            {one.is_presumed, layer_note::presumed},
            {one.has_whiteouts, layer_note::has_whiteouts}})
        if (applies)
          notes += static_cast<char>(note) + path + '\0';
      if (one.time && !set_time(AT_FDCWD, root_ / path, *one.time))
        return unpacking_failure();
    }
    return notes;
  }

private:
  struct directory {
    /// Unset until the archive has an entry for it.
    std::optional<timespec> time;
    bool passes_group_on = false;
    bool has_attributes = false;
    bool is_opaque = false;
    // As in layer_note.
    bool is_entered = false;
    bool is_presumed = false;
    bool has_whiteouts = false;
  };

  static timespec time_of(archive_entry* entry) {
    return {archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)};
  }

  static bool set_time(int at, const std::string& name, timespec time) {
    const std::array times{time, time};
    return ::utimensat(at, name.c_str(), times.data(), AT_SYMLINK_NOFOLLOW)
           == 0;
  }

  bool is_below_opaque(std::string path) const {
    while (!(path = split_path(path).first).empty())
      if (directories_.at(path).is_opaque)
        return true;
    return false;
  }

  directory& remember(const std::string& path) {
    names_bytes_ += path.size() + sizeof(directory);
    return directories_[path];
  }

  status make_implicit(const std::string& path, bool is_presumed) {
    if (directories_.contains(path))
      return {};
    auto parent = split_path(path).first;
    if (auto err = make_implicit(parent, is_presumed))
      return err;
    if (directories_.at(parent).passes_group_on)
      return irregular_layer("an implicit directory in a set-group-id one");
    // This fails if the layer has a link there.
    if (::mkdir((root_ / path).c_str(), 0755) != 0
        || ::chmod((root_ / path).c_str(), 0755) != 0)
      return unpacking_failure();
    auto& made = remember(path);
    made.is_entered = true;
    made.is_presumed = is_presumed;
    return {};
  }

  /// Opens the directory as `parent_`.
  status enter(const std::string& path, bool is_presumed) {
    if (parent_ && path == parent_path_)
      return {};
    if (auto err = make_implicit(path, is_presumed))
      return err;
    parent_path_ = path;
    parent_.reset(::open((root_.native() + "/" + path).c_str(),
                         O_PATH | O_DIRECTORY | O_CLOEXEC));
    return parent_ ? status{} : unpacking_failure();
  }

  status add_whiteout(const std::string& parent, const std::string& name) {
    if (use_ == layer_use::build_bind)
      return irregular_layer("whiteouts, but no layer below it");
    auto& holder = directories_.at(parent);
    if (name != ".wh..opq") {
      holder.has_whiteouts = true;
      return ::mknodat(parent_.get(), name.c_str(), S_IFCHR, 0) == 0
               ? status{}
               : unpacking_failure();
    }
    // Overlayfs ignores the attribute there.
    if (parent.empty())
      return irregular_layer("an opaque root");
    holder.is_opaque = true;
    const auto* attribute
      = use_ == layer_use::store ? opaque_attribute : "user.overlay.opaque";
    return ::lsetxattr((root_ / parent).c_str(), attribute, "y", 1, 0) == 0
             ? status{}
             : unpacking_failure();
  }

  status add_hard_link(const std::string& name, const std::string& target) {
    auto source = root_ / target;
    if (struct stat info{}; !directories_.contains(split_path(target).first)
                            || ::lstat(source.c_str(), &info) != 0
                            || (S_ISCHR(info.st_mode) && info.st_rdev == 0))
      return irregular_layer("a hard link to a file of another layer");
    return ::linkat(AT_FDCWD, source.c_str(), parent_.get(), name.c_str(), 0)
               == 0
             ? status{}
             : unpacking_failure();
  }

  status add_directory(const std::string& path, const std::string& name,
                       archive_entry* entry) {
    if (!directories_.contains(path)
        && ::mkdirat(parent_.get(), name.c_str(), 0700) != 0)
      return unpacking_failure();
    auto& made = remember(path);
    if (made.has_attributes)
      return irregular_layer("two entries for a directory with attributes");
    made.time = time_of(entry);
    made.passes_group_on = (archive_entry_perm(entry) & S_ISGID) != 0;
    made.has_attributes = archive_entry_xattr_count(entry) > 0;
    return {};
  }

  status add_file(const std::string& name, archive* tar, archive_entry* entry) {
    auto type = archive_entry_filetype(entry);
    if (type == AE_IFCHR && archive_entry_rdev(entry) == 0)
      return irregular_layer("a device that overlayfs takes for a whiteout");
    auto is_made = false;
    if (type == AE_IFREG) {
      const unique_fd file{::openat(parent_.get(), name.c_str(),
                                    O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                                    0600)};
      is_made = file && write_entry_data(tar, entry, file.get());
    } else if (type == AE_IFLNK) {
      const auto* target = archive_entry_symlink(entry);
      is_made = ::symlinkat(target == nullptr ? "" : target, parent_.get(),
                            name.c_str())
                == 0;
    } else {
      is_made = ::mknodat(parent_.get(), name.c_str(), type | 0600,
                          archive_entry_rdev(entry))
                == 0;
    }
    return is_made ? status{} : unpacking_failure();
  }

  status set_attributes(const std::string& path, const std::string& name,
                        archive_entry* entry) const {
    auto uid = archive_entry_uid(entry);
    auto gid = archive_entry_gid(entry);
    // libarchive changes the mode by an access list, which umoci ignores.
    if (std::min(uid, gid) < 0 || std::max(uid, gid) >= UINT32_MAX
        || archive_entry_acl_types(entry) != 0)
      return irregular_layer("an unusual owner or access list");
    // A change of owner clears set-id bits and capabilities, so it comes first.
    if (::fchownat(parent_.get(), name.c_str(), static_cast<uid_t>(uid),
                   static_cast<gid_t>(gid), AT_SYMLINK_NOFOLLOW)
          != 0
        || (archive_entry_filetype(entry) != AE_IFLNK
            && ::fchmodat(parent_.get(), name.c_str(),
                          archive_entry_perm(entry) & ALLPERMS, 0)
                 != 0)
        || !set_time(parent_.get(), name, time_of(entry)))
      return unpacking_failure();
    return set_extended_attributes(path, entry);
  }

  status set_extended_attributes(const std::string& path,
                                 archive_entry* entry) const {
    const char* key = nullptr;
    const void* value = nullptr;
    size_t size = 0;
    archive_entry_xattr_reset(entry);
    while (archive_entry_xattr_next(entry, &key, &value, &size) == ARCHIVE_OK) {
      const std::string_view name = key;
      // The first two would steer overlayfs, and other layers' files inherit
      // the last.
      if (name.starts_with("trusted.overlay.")
          || (use_ != layer_use::store && name.starts_with("user.overlay."))
          || name == "system.posix_acl_default")
        return irregular_layer("an attribute that affects other layers");
      // umoci skips these, and those that the file system lacks.
      if (size > 0 && name != "security.selinux" && name != "system.nfs4_acl"
          && ::lsetxattr((root_ / path).c_str(), key, value, size, 0) != 0
          && errno != ENOTSUP)
        return unpacking_failure();
    }
    return {};
  }

  fs::path root_;
  layer_use use_;
  /// Parents come before their children.
  std::map<std::string, directory> directories_;
  size_t names_bytes_ = 0;
  std::string parent_path_;
  unique_fd parent_;
};

/// @returns the notes.
result<std::string> write_layer(archive* tar, const fs::path& root,
                                const byte_meter& on_entry, layer_use use) {
  layer_writer writer{root, use};
  for (archive_entry* entry = nullptr;;) {
    auto state = archive_read_next_header(tar, &entry);
    if (state == ARCHIVE_EOF)
      return writer.finish();
    // libarchive warns of each name that is not ASCII.
    if (state != ARCHIVE_OK && state != ARCHIVE_WARN)
      return irregular_layer("a damaged archive");
    if (auto err = check_layer_entry(entry))
      return err;
    if (auto err = on_entry(static_cast<uint64_t>(archive_entry_size(entry))))
      return err;
    if (auto err = writer.add(tar, entry))
      return err;
  }
}

} // namespace

status unpacking_failure() {
  return errno == ENOSPC || errno == EDQUOT
           ? fail(errc::store_full, "the disk is full")
           : fail(needs_flattening, std::generic_category().message(errno));
}

status unpack_layer(const fs::path& blob, const fs::path& layer,
                    const byte_meter& on_read, const byte_meter& on_entry,
                    layer_use use) {
  if (auto code = make_directories(layer / "rootfs", 0755)) {
    errno = code.value();
    return unpacking_failure();
  }
  layer_stream stream{blob, on_read};
  auto notes = write_layer(stream.tar(), layer / "rootfs", on_entry, use);
  auto diff_id = notes ? stream.finish() : "";
  if (stream.refusal())
    return stream.refusal();
  if (!notes)
    return notes.error();
  if (diff_id.empty())
    return irregular_layer("a damaged archive");
  return std::ofstream{layer / "notes"} << *notes << std::flush
             && std::ofstream{layer / "diff-id"} << diff_id << std::flush
             && (use != layer_use::store
                 || std::ofstream{layer / "bytes"} << disk_usage(layer)
                                                   << std::flush)
           ? status{}
           : unpacking_failure();
}

} // namespace agora
