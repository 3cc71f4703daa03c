// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/files/tree_stream.hpp"

#include "runtime/process/unique_fd.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <climits>
#include <fcntl.h>

namespace agora::files {

namespace {

static_assert(std::endian::native == std::endian::little);
using entry_header = std::array<uint64_t, 7>;

constexpr const char* cut_off = "the copy was interrupted";
constexpr uint64_t part_bytes = 256 << 10;

/// Repeats read or write. At the end of a file, it fails with ENODATA.
template <class Call, class Byte>
bool transfer_all(Call call, int fd, Byte* bytes, size_t size) {
  for (size_t done = 0; done < size;) {
    errno = ENODATA;
    if (auto more = call(fd, bytes + done, size - done); more > 0)
      done += static_cast<size_t>(more);
    else if (errno != EINTR)
      return false;
  }
  return true;
}

bool fill_from(int fd, std::string& bytes, uint64_t size) {
  bytes.resize(size);
  return transfer_all(::read, fd, bytes.data(), size);
}

bool pour_into(int fd, std::string_view bytes) {
  return transfer_all(::write, fd, bytes.data(), bytes.size());
}

bool is_tree_path(const std::string& path) {
  auto lacks = [whole = path + "/"](std::string_view part) {
    return whole.find(part) == std::string::npos;
  };
  return (path == "." || path.starts_with("./")) && lacks("/../")
         && lacks("/./") && lacks("//") && path.find('\0') == std::string::npos
         && lacks("/" + std::string{staging_prefix});
}

} // namespace

failure tree_stream::write(const tree_entry& entry) const {
  const entry_header header{entry.mode,
                            entry.uid,
                            entry.gid,
                            entry.size,
                            static_cast<uint64_t>(entry.modified_ns),
                            entry.path.size(),
                            entry.link.size()};
  const std::string bytes{reinterpret_cast<const char*>(header.data()),
                          sizeof(header)};
  return pour_into(pipe_, bytes + entry.path + entry.link) ? "" : cut_off;
}

failure tree_stream::write_bytes(const tree_entry& entry, int file) const {
  std::string part;
  for (auto left = entry.size; left > 0; left -= part.size()) {
    if (!fill_from(file, part, std::min(left, part_bytes)))
      return cannot("read all of", entry.path);
    if (!pour_into(pipe_, part))
      return cut_off;
    if (on_bytes)
      on_bytes(part.size());
  }
  return {};
}

failure tree_stream::write_end() const {
  return write({});
}

failure tree_stream::write_tree(const std::string& path) const {
  constexpr int flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
  const unique_fd root{::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC)};
  failure failed;
  auto unread = walk_tree(AT_FDCWD, path, [&](const tree_entry& entry) {
    failed = write(entry);
    if (failed.empty() && entry.size > 0) {
      const unique_fd file{entry.path == "."
                             ? ::open(path.c_str(), flags)
                             : open_plainly(root.get(), entry.path, O_RDONLY)};
      failed
        = file ? write_bytes(entry, file.get()) : cannot("read", entry.path);
    }
    return failed.empty() ? walk::proceed : walk::stop;
  });
  return failed.empty() && unread.empty() ? write_end() : failed + unread;
}

failure
tree_stream::read(const std::function<failure(tree_entry&)>& take) const {
  for (entry_header header{};;) {
    if (!transfer_all(::read, pipe_, reinterpret_cast<char*>(header.data()),
                      sizeof(header)))
      return cut_off;
    auto [mode, uid, gid, size, modified, path_size, link_size] = header;
    if (mode == 0)
      return {};
    tree_entry entry{{},
                     static_cast<uint32_t>(mode),
                     static_cast<uint32_t>(uid),
                     static_cast<uint32_t>(gid),
                     size,
                     static_cast<int64_t>(modified)};
    auto fits = std::max(path_size, link_size) <= PATH_MAX;
    if (fits
        && !(fill_from(pipe_, entry.path, path_size)
             && fill_from(pipe_, entry.link, link_size)))
      return cut_off;
    if (!is_tree_path(entry.path))
      return "the copy has an invalid path";
    if (auto failed = take(entry); !failed.empty())
      return failed;
  }
}

failure tree_stream::read_bytes(const tree_entry& entry, int file) const {
  constexpr uint64_t flushed_bytes = 64 * part_bytes;
  std::string part;
  for (uint64_t done = 0; done < entry.size;) {
    if (!fill_from(pipe_, part, std::min(entry.size - done, part_bytes)))
      return cut_off;
    if (!pour_into(file, part))
      return cannot("write", entry.path);
    done += part.size();
    // Dirty pages count against a container's memory, and delay the last sync.
    if (done % flushed_bytes == 0)
      ::sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE);
    if (on_bytes)
      on_bytes(part.size());
  }
  return {};
}

} // namespace agora::files
