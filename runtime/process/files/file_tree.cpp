// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/files/file_tree.hpp"

#include "runtime/process/unique_fd.hpp"

#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <cerrno>
#include <climits>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>

namespace agora::files {

namespace {

int64_t nanoseconds_of(const timespec& time) {
  return static_cast<int64_t>(static_cast<uint64_t>(time.tv_sec) * 1'000'000'000
                              + time.tv_nsec);
}

struct tree_walker {
  const std::function<walk(const tree_entry&)>& visit;
  bool has_stopped = false;

  failure enter(int parent, const std::string& name, const std::string& path) {
    struct stat info {};
    if (path.size() >= PATH_MAX)
      return "a path is too long: " + path;
    if (::fstatat(parent, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
      return errno == ENOENT && path != "." ? "" : cannot("read", path);
    tree_entry entry{path, info.st_mode, info.st_uid, info.st_gid};
    entry.modified_ns = nanoseconds_of(info.st_mtim);
    entry.changed_ns = nanoseconds_of(info.st_ctim);
    if (S_ISLNK(info.st_mode)) {
      std::string target(PATH_MAX, '\0');
      auto size = ::readlinkat(parent, name.c_str(), target.data(), PATH_MAX);
      if (size < 0)
        return cannot("read", path);
      entry.link = target.substr(0, static_cast<size_t>(size));
    } else if (S_ISREG(info.st_mode) || S_ISDIR(info.st_mode)) {
      entry.size = S_ISREG(info.st_mode) ? info.st_size : 0;
    } else {
      return path == "." ? "it is no file, directory or link" : "";
    }
    auto next = visit(entry);
    has_stopped = next == walk::stop;
    if (next != walk::proceed || !S_ISDIR(info.st_mode))
      return has_stopped ? "stopped" : "";
    const unique_fd own{
      ::openat(parent, name.c_str(), O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
    if (!own)
      return cannot("read", path);
    return for_each_name(own.get(), path, [&](const std::string& child) {
      return child.starts_with(staging_prefix)
               ? ""
               : enter(own.get(), child, path + "/" + child);
    });
  }
};

} // namespace

failure cannot(std::string_view verb, const std::string& path) {
  const auto* why = ::strerrordesc_np(errno);
  return "cannot " + std::string{verb} + " " + (path == "." ? "it" : path)
         + ": " + (why != nullptr ? why : "unknown error");
}

failure for_each_name(int directory, const std::string& shown,
                      const std::function<failure(const std::string&)>& visit) {
  auto own = ::openat(directory, ".", O_DIRECTORY | O_CLOEXEC);
  auto* names = own >= 0 ? ::fdopendir(own) : nullptr;
  if (names == nullptr)
    return cannot("read", shown);
  failure failed;
  while (failed.empty()) {
    errno = 0;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is not shared.
    const auto* found = ::readdir(names);
    if (found == nullptr) {
      failed = errno != 0 ? cannot("read", shown) : "";
      break;
    }
    if (const std::string name = found->d_name; name != "." && name != "..")
      failed = visit(name);
  }
  ::closedir(names);
  return failed;
}

failure walk_tree(int directory, const std::string& name,
                  const std::function<walk(const tree_entry&)>& visit) {
  tree_walker walker{visit};
  auto failed = walker.enter(directory, name, ".");
  return walker.has_stopped ? "" : failed;
}

int open_plainly(int directory, const std::string& path, int flags) {
  open_how how{};
  // Opening a pipe must not block.
  how.flags = flags | O_CLOEXEC | ((flags & O_PATH) != 0 ? 0 : O_NONBLOCK);
  how.mode = (flags & O_CREAT) != 0 ? 0600 : 0;
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS;
  return static_cast<int>(
    ::syscall(SYS_openat2, directory, path.c_str(), &how, sizeof(how)));
}

} // namespace agora::files
