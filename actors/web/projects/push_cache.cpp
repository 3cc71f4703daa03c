// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/push_cache.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/security/crypto.hpp"

#include <map>

namespace agora::web {

namespace {

namespace fs = std::filesystem;

/// Each push adds a pack and its index, and git opens all indexes.
constexpr size_t cached_files_limit = 400;

/// At most one more than that limit. A directory may vanish meanwhile.
std::vector<fs::path> cache_entries(const fs::path& directory) {
  std::vector<fs::path> entries;
  std::error_code failed;
  for (fs::directory_iterator at{directory, failed};
       !failed && at != fs::directory_iterator{}
       && entries.size() <= cached_files_limit;
       at.increment(failed))
    entries.push_back(at->path());
  return entries;
}

} // namespace

push_cache::push_cache(const fs::path& root, const principal_ptr& who,
                       const std::string& project) {
  auto owner = who ? join_words({who->role(), who->id(), who->name()}) : "";
  directory_ = root / encode_hex(sha256_of(project + " " + owner));
}

std::vector<std::string> push_cache::commits() const {
  std::vector<std::string> ids;
  for (const auto& file : cache_entries(directory_ / uploads::commits))
    if (auto id = file.filename().string(); uploads::is_commit_id(id))
      ids.push_back(std::move(id));
  return ids;
}

void push_cache::open() const {
  std::error_code ignored;
  for (const auto* part : {uploads::objects, uploads::commits})
    fs::create_directories(directory_ / part, ignored);
  fs::permissions(directory_.parent_path(), fs::perms::owner_all, ignored);
  fs::last_write_time(directory_, fs::file_time_type::clock::now(), ignored);
}

void push_cache::trim_all() const {
  constexpr uint64_t cache_bytes_limit = uint64_t{512} << 20;
  constexpr uint64_t all_bytes_limit = uint64_t{2} << 30;
  constexpr size_t caches_limit = 200;
  auto oldest = fs::file_time_type::clock::now() - std::chrono::days{30};
  std::error_code ignored;
  std::multimap<fs::file_time_type, fs::path, std::greater<>> newest_first;
  for (const auto& cache : cache_entries(directory_.parent_path()))
    newest_first.emplace(fs::last_write_time(cache, ignored), cache);
  uint64_t kept_bytes = 0;
  size_t kept = 0;
  for (const auto& [time, cache] : newest_first) {
    auto bytes = disk_usage(cache);
    if (bytes > cache_bytes_limit || kept_bytes + bytes > all_bytes_limit
        || kept == caches_limit || time < oldest
        || cache_entries(cache / uploads::objects / "pack").size()
             > cached_files_limit) {
      fs::remove_all(cache, ignored);
    } else {
      kept_bytes += bytes;
      ++kept;
    }
  }
}

} // namespace agora::web
