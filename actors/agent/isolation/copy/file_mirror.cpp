// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/copy/file_mirror.hpp"

#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/words.hpp"
#include "runtime/process/unique_fd.hpp"

#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <fcntl.h>

namespace agora {

namespace {

/// `size` if only a hole follows.
off_t next_data(const unique_fd& file, off_t from, off_t size) {
  auto found = ::lseek(file.get(), from, SEEK_DATA);
  if (found >= 0)
    return found;
  return errno == ENXIO ? size : from;
}

/// Whether the file system now shares that part. A `size` of 0 is all the rest.
bool clone_part(const unique_fd& from, const unique_fd& to, uint64_t at,
                uint64_t size) {
  const file_clone_range range{.src_fd = from.get(),
                               .src_offset = at,
                               .src_length = size,
                               .dest_offset = at};
  return ::ioctl(to.get(), FICLONERANGE, &range) == 0;
}

/// The result of `fill`, which works as listxattr or getxattr does.
template <class Fill>
std::string attribute_text(Fill fill) {
  std::string text(std::max<ssize_t>(fill(nullptr, 0), 0), '\0');
  if (!text.empty())
    text.resize(std::max<ssize_t>(fill(text.data(), text.size()), 0));
  return text;
}

std::vector<std::string> attribute_names(decltype(::listxattr)* list,
                                         const char* path) {
  return split_words(attribute_text(std::bind_front(list, path)), {"\0", 1});
}

/// An agent without root cannot give files away, nor set every attribute.
bool is_set_or_forbidden(int outcome) {
  return outcome == 0 || errno == EPERM || errno == EACCES || errno == ENOTSUP;
}

} // namespace

status mirror_content(const std::string& original,
                      const std::filesystem::path& copy,
                      const mirror_progress& progress) {
  const unique_fd from{::open(original.c_str(), O_RDONLY | O_CLOEXEC)};
  struct stat info {};
  if (!from || ::fstat(from.get(), &info) != 0)
    return path_failure("read the original of", copy, errno);
  const unique_fd to{
    ::open(copy.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)};
  if (!to || ::ftruncate(to.get(), info.st_size) != 0)
    return path_failure("write", copy, errno);
  // In parts, because the original's writers wait for each one.
  constexpr off_t clone_bytes = off_t{64} << 20;
  off_t at = 0;
  for (;; at += clone_bytes) {
    auto is_last = info.st_size - at <= clone_bytes;
    if (!clone_part(from, to, at, is_last ? 0 : clone_bytes))
      break;
    if (is_last)
      return {};
    if (auto err = progress(0, 0))
      return err;
  }
  constexpr off_t part_bytes = off_t{128} << 10;
  std::string wanted(std::min(part_bytes, info.st_size), '\0');
  auto present = wanted;
  for (;;) {
    at = std::min(next_data(from, at, info.st_size),
                  next_data(to, at, info.st_size));
    auto size
      = ::pread(from.get(), wanted.data(),
                std::clamp<off_t>(info.st_size - at, 0, part_bytes), at);
    if (size <= 0)
      return size == 0 ? status{}
                       : path_failure("read the original of", copy, errno);
    auto differs = ::pread(to.get(), present.data(), size, at) != size
                   || std::memcmp(wanted.data(), present.data(), size) != 0;
    // A write that is cut short sets no errno.
    errno = ENOSPC;
    if (differs && ::pwrite(to.get(), wanted.data(), size, at) != size)
      return path_failure("write", copy, errno);
    if (auto err = progress(size, differs ? size : 0))
      return err;
    at += size;
  }
}

status mirror_attributes(const std::string& original, const struct stat& info,
                         const std::filesystem::path& copy) {
  // It comes first, because it clears capabilities and the set-id bits.
  if (!is_set_or_forbidden(::lchown(copy.c_str(), info.st_uid, info.st_gid)))
    return path_failure("set the owner of", copy, errno);
  for (const auto& name : attribute_names(::llistxattr, copy.c_str()))
    ::lremovexattr(copy.c_str(), name.c_str());
  for (const auto& name : attribute_names(::listxattr, original.c_str())) {
    auto value = attribute_text(
      std::bind_front(::getxattr, original.c_str(), name.c_str()));
    if (!is_set_or_forbidden(::lsetxattr(copy.c_str(), name.c_str(),
                                         value.data(), value.size(), 0)))
      return path_failure("set an attribute of", copy, errno);
  }
  const std::array times{info.st_atim, info.st_mtim};
  if ((!S_ISLNK(info.st_mode)
       && ::chmod(copy.c_str(), info.st_mode & 07777) != 0)
      || ::utimensat(AT_FDCWD, copy.c_str(), times.data(), AT_SYMLINK_NOFOLLOW)
           != 0)
    return path_failure("set the mode of", copy, errno);
  return {};
}

} // namespace agora
