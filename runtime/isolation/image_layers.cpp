// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/image_layers.hpp"

#include <sys/stat.h>
#include <sys/xattr.h>

#include <cerrno>
#include <deque>

namespace agora {

namespace fs = std::filesystem;

namespace {

/// Each name costs a system call for each layer, and tenants write the links.
constexpr int resolved_names_limit = 512;

merged_file missing_file(int error) {
  errno = error;
  return {};
}

merged_file merged_root(const fs::path& image) {
  merged_file root{{image / "top"}, S_IFDIR};
  for (auto number = layers_of(image).size(); number > 0; --number)
    root.parts.push_back(image / std::to_string(number) / "rootfs");
  return root;
}

} // namespace

bool is_stacked_image(const fs::path& image) {
  std::error_code ignored;
  return fs::exists(image / "top", ignored);
}

std::vector<std::string> layers_of(const fs::path& image) {
  std::vector<std::string> names;
  for (std::error_code missing;;) {
    auto layer
      = fs::read_symlink(image / std::to_string(names.size() + 1), missing);
    if (missing)
      return names;
    names.push_back(layer.filename());
  }
}

merged_file merged_child(const merged_file& directory, const fs::path& name) {
  if (!S_ISDIR(directory.mode))
    return missing_file(directory.parts.empty() ? ENOENT : ENOTDIR);
  merged_file found;
  for (const auto& part : directory.parts) {
    auto path = part / name;
    struct stat info {};
    if (::lstat(path.c_str(), &info) != 0) {
      if (errno != ENOENT)
        return missing_file(errno);
      continue;
    }
    auto is_whiteout = S_ISCHR(info.st_mode) && info.st_rdev == 0;
    if (is_whiteout || (!found.parts.empty() && !S_ISDIR(info.st_mode)))
      break;
    if (found.parts.empty())
      found.mode = info.st_mode;
    found.parts.push_back(path);
    if (char value = 0;
        !S_ISDIR(info.st_mode)
        || (::lgetxattr(path.c_str(), opaque_attribute, &value, 1) == 1
            && value == 'y'))
      break;
  }
  return found.parts.empty() ? missing_file(ENOENT) : found;
}

merged_file find_in_layers(const fs::path& image, const fs::path& path) {
  if (path.empty())
    return missing_file(ENOENT);
  // From the root to the file that has been reached.
  std::vector<merged_file> way{merged_root(image)};
  std::deque<fs::path> names{path.begin(), path.end()};
  for (int count = 0; !names.empty(); ++count) {
    auto name = std::move(names.front());
    names.pop_front();
    if (count == resolved_names_limit)
      return missing_file(ELOOP);
    if (!S_ISDIR(way.back().mode))
      return missing_file(ENOTDIR);
    if (name.is_absolute())
      way.resize(1);
    if (name == ".." && way.size() > 1)
      way.pop_back();
    if (name.is_absolute() || name.empty() || name == "." || name == "..")
      continue;
    auto next = merged_child(way.back(), name);
    if (next.parts.empty())
      return missing_file(errno);
    if (!S_ISLNK(next.mode)) {
      way.push_back(std::move(next));
      continue;
    }
    std::error_code code;
    auto target = fs::read_symlink(next.parts[0], code);
    if (code)
      return missing_file(code.value());
    names.insert(names.begin(), target.begin(), target.end());
  }
  return way.back();
}

} // namespace agora
