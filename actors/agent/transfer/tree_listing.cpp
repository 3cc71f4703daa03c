// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/tree_listing.hpp"

#include "actors/agent/sandbox/file_changes.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/security/crypto.hpp"

#include <sys/stat.h>

#include <array>
#include <ctime>
#include <dirent.h>
#include <fcntl.h>

namespace agora {

namespace {

struct tree_entry {
  int parent;
  const char* name;
  std::string path = ".";
  int depth = 0;
  struct stat info = {};
};

/// @param visit Returns false and sets errno if it fails.
status walk_tree(tree_entry at,
                 const std::function<bool(const tree_entry&)>& visit) {
  constexpr int depth_limit = 512;
  auto unless_gone = [&] {
    return errno == 0 || errno == ENOENT || errno == ENOTDIR
             ? status{}
             : path_failure("copy", at.path, errno);
  };
  if (at.depth > depth_limit)
    return fail(errc::too_large, "its directories are nested too deeply");
  if (::fstatat(at.parent, at.name, &at.info, AT_SYMLINK_NOFOLLOW) != 0
      || !visit(at))
    return unless_gone();
  if (!S_ISDIR(at.info.st_mode))
    return {};
  auto fd = ::openat(at.parent, at.name, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  const std::unique_ptr<DIR, int (*)(DIR*)> entries{
    fd < 0 ? nullptr : ::fdopendir(fd), ::closedir};
  while (entries) {
    errno = 0;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is not shared.
    const auto* next = ::readdir(entries.get());
    if (next == nullptr)
      break;
    if (const std::string name = next->d_name; name != "." && name != "..")
      if (auto err = walk_tree(
            {fd, name.c_str(), at.path + "/" + name, at.depth + 1}, visit))
        return err;
  }
  return unless_gone();
}

template <class... Numbers>
uint64_t listing_hash(const std::string& name, Numbers... numbers) {
  const auto& text = (name + ... + ("/" + std::to_string(numbers)));
  uint64_t hash = 0;
  for (const unsigned char byte : sha256_of(text))
    hash = hash << 8U | byte;
  return hash;
}

} // namespace

result<volume::CopyListing> list_tree(const std::filesystem::path& root,
                                      bool with_owners, bool is_in_use) {
  constexpr size_t stamps_limit = 10'000'000;
  // The next write may get the same ctime as a recent one.
  auto settled = has_reliable_ctimes(root) ? std::time(nullptr) - 2 : 0;
  volume::CopyListing all;
  auto err = walk_tree({AT_FDCWD, root.c_str()}, [&](const tree_entry& one) {
    const auto& info = one.info;
    auto is_file = S_ISREG(info.st_mode);
    auto size = is_file ? info.st_size : 0;
    all.set_bytes(all.bytes() + size);
    all.set_digest(all.digest()
                   + listing_hash(one.path, info.st_mode, size,
                                  is_file ? info.st_mtime : 0,
                                  with_owners ? info.st_uid : 0,
                                  with_owners ? info.st_gid : 0));
    // If a write hangs, the leader undoes the move for its lack of progress.
    if (is_file && info.st_ctime < settled && all.stamps().size() < stamps_limit
        && (!is_in_use
            || await_writes(unique_fd{::openat(
              one.parent, one.name, O_PATH | O_NOFOLLOW | O_CLOEXEC)})))
      (*all.mutable_stamps())[listing_hash(one.path)]
        = listing_hash("", info.st_ino, info.st_ctime, info.st_ctim.tv_nsec);
    return true;
  });
  if (err)
    return err;
  return all;
}

result<uint64_t> mark_changed_files(const std::filesystem::path& root,
                                    const volume::CopyListing& before,
                                    const volume::CopyListing& now) {
  static constexpr std::array<timespec, 2> unlikely{{{}, {4'321, 8'765}}};
  uint64_t unchanged = 0;
  auto err = walk_tree({AT_FDCWD, root.c_str()}, [&](const tree_entry& one) {
    auto mode = one.info.st_mode;
    // For an agent without root. rsync restores the mode.
    if ((mode & S_IWUSR) == 0 && !S_ISLNK(mode))
      ::fchmodat(one.parent, one.name, mode | S_IWUSR, 0);
    if (!S_ISREG(mode))
      return true;
    auto key = listing_hash(one.path);
    if (before.stamps().contains(key) && now.stamps().contains(key)
        && before.stamps().at(key) == now.stamps().at(key)) {
      unchanged += one.info.st_size;
      return true;
    }
    // The names may be separate files by now, and rsync writes in place.
    if (one.info.st_nlink > 1)
      return ::unlinkat(one.parent, one.name, 0) == 0;
    return ::utimensat(one.parent, one.name, unlikely.data(), 0) == 0;
  });
  if (err)
    return err;
  return unchanged;
}

} // namespace agora
