// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/layer_stack.hpp"

#include "runtime/isolation/image_layers.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "tools/agora-fetch/layer_unpack.hpp"

#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <cstring>
#include <fcntl.h>
#include <map>
#include <set>
#include <sstream>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

bool copy_extended_attributes(const char* from, const char* to) {
  std::vector<char> names(XATTR_LIST_MAX);
  std::vector<char> value(XATTR_SIZE_MAX);
  auto end = ::llistxattr(from, names.data(), names.size());
  for (const auto* name = names.data(); name - names.data() < end;
       name += std::strlen(name) + 1) {
    // In `top`, that attribute would hide the whole directory.
    if (std::strcmp(name, opaque_attribute) == 0
        || std::strcmp(name, "security.selinux") == 0)
      continue;
    auto size = ::lgetxattr(from, name, value.data(), value.size());
    if (size < 0
        || ::lsetxattr(to, name, value.data(), static_cast<size_t>(size), 0)
             != 0)
      return false;
  }
  return end >= 0;
}

bool copy_directory_attributes(const char* from, const char* to) {
  struct stat info {};
  if (::lstat(from, &info) != 0)
    return false;
  const std::array times{info.st_mtim, info.st_mtim};
  return ::chown(to, info.st_uid, info.st_gid) == 0
         && ::chmod(to, info.st_mode & ALLPERMS) == 0
         && copy_extended_attributes(from, to)
         && ::utimensat(AT_FDCWD, to, times.data(), 0) == 0;
}

class layer_stack {
public:
  explicit layer_stack(std::function<status()> check)
    : check_(std::move(check)) {
    // nop
  }

  status push(const fs::path& layer) {
    auto root = layer / "rootfs";
    auto text = read_small_file(layer / "notes");
    if ((notes_bytes_ += text.size()) > notes_bytes_limit)
      return fail(needs_flattening, "too many directories are implicit");
    std::istringstream notes{text};
    for (std::string note; std::getline(notes, note, '\0');) {
      if (auto err = check_())
        return err;
      if (auto err = apply(layer_note{note[0]}, note.substr(1), root))
        return err;
    }
    // Overlayfs refuses a layer twice, and the upper one hides all of the
    // lower.
    std::erase(root_.parts, root);
    root_.parts.insert(root_.parts.begin(), root);
    root_.mode = S_IFDIR;
    return {};
  }

  status write_top(const fs::path& top) const {
    // Parents come before their children.
    std::set<std::string> paths{""};
    for (const auto& path : doubtful_) {
      if (auto err = check_())
        return err;
      // Overlayfs lists the whiteouts of a directory that only one layer has.
      if (auto found = find(path);
          S_ISDIR(found.mode)
          && (found.parts.size() == 1 || heirs_.contains(found.parts[0])))
        for (fs::path at = path; paths.insert(at).second;)
          at = at.parent_path();
    }
    for (const auto& path : paths)
      if (::mkdir((top / path).c_str(), 0700) != 0)
        return unpacking_failure();
    for (const auto& path : paths) {
      if (auto err = check_())
        return err;
      if (auto found = find(path);
          found.parts.empty()
          || !copy_directory_attributes(origin_of(found).c_str(),
                                        (top / path).c_str()))
        return unpacking_failure();
    }
    return {};
  }

private:
  /// In the layers so far. Follows no link.
  merged_file find(const fs::path& path) const {
    auto found = root_;
    for (const auto& name : path)
      found = merged_child(found, name);
    return found;
  }

  /// The part whose attributes the directory has in umoci's tree.
  std::string origin_of(const merged_file& directory) const {
    auto heir = heirs_.find(directory.parts[0]);
    return heir == heirs_.end() ? directory.parts[0].native() : heir->second;
  }

  bool passes_group_on(const merged_file& directory) const {
    struct stat info {};
    return S_ISDIR(directory.mode)
           && ::lstat(origin_of(directory).c_str(), &info) == 0
           && (info.st_mode & S_ISGID) != 0;
  }

  status apply(layer_note note, const fs::path& path, const fs::path& root) {
    auto lower = find(path);
    auto own = path.empty() ? root : root / path;
    auto is_right = true;
    switch (note) {
      case layer_note::entered:
        is_right = lower.parts.empty()
                     ? !passes_group_on(find(path.parent_path()))
                     : S_ISDIR(lower.mode);
        break;
      case layer_note::presumed:
        is_right = S_ISDIR(lower.mode);
        break;
      case layer_note::implicit:
        if (S_ISDIR(lower.mode)) {
          heirs_.insert_or_assign(own, origin_of(lower));
          doubtful_.insert(path);
        } else {
          // The same layer may have inherited further down.
          heirs_.erase(own);
        }
        break;
      case layer_note::has_whiteouts:
        doubtful_.insert(path);
        break;
    }
    return is_right ? status{}
                    : fail(needs_flattening,
                           "a layer's files depend on those below it");
  }

  std::function<status()> check_;
  merged_file root_;
  size_t notes_bytes_ = 0;
  /// By a layer's implicit directory, the one whose attributes it keeps.
  std::map<std::string, std::string> heirs_;
  /// The directories that `top` may need.
  std::set<std::string> doubtful_;
};

} // namespace

status stack_layers(const std::vector<fs::path>& layers, const fs::path& top,
                    const std::function<status()>& check) {
  layer_stack stack{check};
  for (const auto& layer : layers)
    if (auto err = stack.push(layer))
      return err;
  return stack.write_top(top);
}

} // namespace agora
