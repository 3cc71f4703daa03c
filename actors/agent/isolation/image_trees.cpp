// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/image_trees.hpp"

#include "actors/agent/sandbox/data_marks.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/mapped_ids.hpp"
#include "runtime/isolation/volume_seed.hpp"

#include <sys/stat.h>
#include <sys/xattr.h>

#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

bool is_real_directory(const fs::path& path) {
  std::error_code ignored;
  return fs::is_directory(fs::symlink_status(path, ignored));
}

/// Empty unless directories alone lead there.
fs::path directory_in_tree(fs::path tree, const fs::path& path) {
  for (const auto& name : ("/" / path).lexically_normal().relative_path())
    if (!name.empty() && !is_real_directory(tree /= name))
      return {};
  return is_real_directory(tree) ? tree : fs::path{};
}

/// Calls `visit(path, info)` for all files below `top`, until it returns false.
/// @returns whether it has seen them all.
template <class Visit>
bool visit_tree(const fs::path& top, Visit visit) {
  std::error_code code;
  for (fs::recursive_directory_iterator at{top, code}, end; !code && at != end;
       at.increment(code))
    if (struct stat info{};
        ::lstat(at->path().c_str(), &info) != 0 || !visit(at->path(), info))
      return false;
  return !code;
}

/// A directory of an overlay hides the owner and mode of the image's.
bool mirror_directory(const fs::path& from, const fs::path& to) {
  struct stat info {};
  return is_real_directory(to)
         || (::lstat(from.c_str(), &info) == 0 && ::mkdir(to.c_str(), 0700) == 0
             && ::lchown(to.c_str(), info.st_uid, info.st_gid) == 0
             && ::chmod(to.c_str(), info.st_mode & ALLPERMS) == 0);
}

/// Moves those files of `lower` to `upper` that it neither has nor hides.
// NOLINTNEXTLINE(misc-no-recursion): seed_volume limits the depth of `lower`.
std::error_code add_lower_files(const fs::path& lower, const fs::path& upper) {
  std::error_code code;
  if (::lgetxattr(upper.c_str(), "trusted.overlay.opaque", nullptr, 0) > 0)
    return code;
  for (fs::directory_iterator at{lower, code}, end; !code && at != end;
       at.increment(code)) {
    auto target = upper / at->path().filename();
    if (struct stat info{}; ::lstat(target.c_str(), &info) != 0)
      fs::rename(at->path(), target, code);
    else if (S_ISDIR(info.st_mode) && is_real_directory(at->path()))
      code = add_lower_files(at->path(), target);
    if (code)
      break;
  }
  return code;
}

} // namespace

bool has_data_below(const fs::path& tree, const std::string& path) {
  auto top = directory_in_tree(tree, path);
  return !top.empty()
         && !visit_tree(top, [](const fs::path&, const struct stat& info) {
              return !S_ISREG(info.st_mode) || info.st_size == 0;
            });
}

void shift_owners(const fs::path& tree, uint32_t from, uint32_t to) {
  auto shifted = [&](uint32_t id) {
    return id - from < mapped_ids ? id - from + to : id;
  };
  auto shift = [&](const fs::path& path, const struct stat& info) {
    return ::lchown(path.c_str(), shifted(info.st_uid), shifted(info.st_gid))
           == 0;
  };
  if (struct stat info{};
      from != to && ::lstat(tree.c_str(), &info) == 0 && shift(tree, info))
    visit_tree(tree, shift);
}

status move_subtree(const fs::path& tree, const std::string& path,
                    const fs::path& to) {
  auto source = directory_in_tree(tree, path);
  if (source.empty() || source == tree)
    return {};
  auto model = tree;
  auto target = to;
  for (const auto& name : source.lexically_relative(tree)) {
    if (!mirror_directory(model, target))
      return path_failure("make", target, errno);
    model /= name;
    target /= name;
  }
  if (::rename(source.c_str(), target.c_str()) != 0)
    return errno == ENOTEMPTY ? status{} : path_failure("move", source, errno);
  return sync_upwards(target.parent_path(), 1);
}

status move_into_volume(const fs::path& tree, const std::string& path,
                        const fs::path& image, const fs::path& volume) {
  auto source = directory_in_tree(tree, path);
  auto lower = tree.parent_path() / "image-files" / volume.filename();
  if (auto code = make_directories(lower, 0700))
    return path_failure("make", lower, code.value());
  if (auto err = seed_volume(image, path, lower))
    return err;
  if (auto code = add_lower_files(lower, source))
    return path_failure("complete", source, code.value());
  // These devices stand for the image's files that the task has deleted.
  visit_tree(source, [](const fs::path& file, const struct stat& info) {
    return !S_ISCHR(info.st_mode) || ::unlink(file.c_str()) == 0;
  });
  auto data_id = data_id_of(volume);
  unmark_data(volume);
  auto err = move_volume(source, volume);
  mark_data(volume, data_id);
  return err;
}

} // namespace agora
