// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/download_cache.hpp"

#include "runtime/http/download.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>
#include <tuple>
#include <unistd.h>
#include <vector>

namespace agora {

namespace {

namespace fs = std::filesystem;

constexpr auto cache_lock_name = "lock";
/// So that the limit in bytes also bounds the number of entries.
constexpr uint64_t least_entry_bytes = 4096;

fs::path entry_of(const download_cache& cache, const std::string& url) {
  return cache.directory / std::to_string(std::hash<std::string>{}(url));
}

/// Takes the right to add the entry for `url`: a byte of the lock file. If
/// another fetcher has it, waits for that one download, whose time is limited,
/// and returns nothing: what that could not cache is then fetched in parallel.
unique_fd lock_entry(const download_cache& cache, const std::string& url) {
  unique_fd file{::open((cache.directory / cache_lock_name).c_str(),
                        O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  struct flock range {};
  range.l_type = F_WRLCK;
  range.l_start = static_cast<off_t>(std::hash<std::string>{}(url) >> 2);
  range.l_len = 1;
  if (::fcntl(file.get(), F_OFD_SETLK, &range) == 0)
    return file;
  ::fcntl(file.get(), F_OFD_SETLKW, &range);
  return {};
}

/// Makes room for `bytes` more. Readers keep what they have open.
void evict(const download_cache& cache, uint64_t bytes) {
  std::vector<std::tuple<fs::file_time_type, uint64_t, fs::path>> entries;
  std::error_code code;
  for (const auto& entry : fs::directory_iterator{cache.directory, code}) {
    auto size = std::max(entry.file_size(code), least_entry_bytes);
    if (code || entry.path().filename() == cache_lock_name)
      continue;
    entries.emplace_back(entry.last_write_time(code), size, entry.path());
    bytes += size;
  }
  std::sort(entries.begin(), entries.end());
  for (const auto& [used, size, path] : entries) {
    if (bytes <= cache.bytes_limit)
      break;
    fs::remove(path, code);
    bytes -= size;
  }
}

void add_entry(const download_cache& cache, const fs::path& entry, int file) {
  auto bytes = std::max(static_cast<uint64_t>(::lseek(file, 0, SEEK_END)),
                        least_entry_bytes);
  if (bytes > cache.bytes_limit)
    return;
  evict(cache, bytes);
  auto draft = entry.string() + ".part";
  const unique_fd copy{
    ::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  // Synced, or a power failure could leave a truncated entry.
  if (!copy || !copy_whole_file(file, copy.get()) || ::fsync(copy.get()) != 0
      || ::rename(draft.c_str(), entry.c_str()) != 0)
    ::unlink(draft.c_str());
  // Other fetchers may have added entries meanwhile.
  evict(cache, 0);
}

} // namespace

status download_cached(const download_cache& cache, const std::string& url,
                       int file) {
  auto entry = entry_of(cache, url);
  auto lock = lock_entry(cache, url);
  if (const unique_fd cached{::open(entry.c_str(), O_RDONLY | O_CLOEXEC)}) {
    lock.reset();
    ::futimens(cached.get(), nullptr);
    if (copy_whole_file(cached.get(), file))
      return {};
    if (::ftruncate(file, 0) != 0 || ::lseek(file, 0, SEEK_SET) != 0)
      return fail(errc::io_failed, "cannot copy it from the cache");
  }
  auto err = download(url, file);
  if (!err && lock)
    add_entry(cache, entry, file);
  return err;
}

void forget_cached(const download_cache& cache, const std::string& url) {
  ::unlink(entry_of(cache, url).c_str());
}

} // namespace agora
