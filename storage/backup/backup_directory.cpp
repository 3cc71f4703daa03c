// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/backup/backup_directory.hpp"

#include "runtime/calendar/utc_time.hpp"
#include "storage/backup/backup_draft.hpp"
#include "storage/inspection/log_restorer.hpp"
#include "storage/journal/durable_directory.hpp"
#include "storage/journal/errno_failure.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <unistd.h>

namespace agora::backup {

namespace {

namespace fs = std::filesystem;

/// A fifth of the disk stays free for the log and the history, up to this.
constexpr uint64_t largest_reserve = uint64_t{4} << 30;

std::string time_in_name(wall_time time) {
  return format_utc("%Y%m%dT%H%M%SZ",
                    std::chrono::duration_cast<std::chrono::milliseconds>(
                      time.time_since_epoch()));
}

/// @returns nothing unless `name` is a time, `owner`, a number and `suffix`.
std::optional<uint64_t> sequence_in(std::string_view name,
                                    std::string_view owner,
                                    std::string_view suffix) {
  auto time_size = time_in_name({}).size();
  if (name.find_first_not_of("0123456789TZ") != time_size
      || !name.substr(time_size).starts_with(owner))
    return std::nullopt;
  name.remove_prefix(time_size + owner.size());
  uint64_t sequence = 0;
  const auto* end = name.data() + name.size();
  auto [rest, error] = std::from_chars(name.data(), end, sequence);
  if (error != std::errc{} || std::string_view{rest, end} != suffix)
    return std::nullopt;
  return sequence;
}

status delete_file(const fs::path& path) {
  if (::unlink(path.c_str()) != 0 && errno != ENOENT)
    return errno_failure(errno, "remove", path);
  return {};
}

} // namespace

fs::space_info disk_space(const fs::path& path) {
  std::error_code error;
  auto space = fs::space(path, error);
  return error ? fs::space_info{} : space;
}

backup_directory::backup_directory(directory_options options,
                                   const std::string& cluster,
                                   const std::string& member)
  : options_(std::move(options)), owner_("-" + cluster + "-" + member + "-") {
  // nop
}

result<std::vector<stored_backup>>
backup_directory::list_ending(const std::string& suffix) const {
  std::vector<stored_backup> all;
  std::error_code error;
  for (fs::directory_iterator at{options_.path, error};
       !error && at != fs::directory_iterator{}; at.increment(error)) {
    auto sequence = sequence_in(at->path().filename().string(), owner_, suffix);
    struct stat found {};
    if (sequence && ::lstat(at->path().c_str(), &found) == 0
        && S_ISREG(found.st_mode))
      all.push_back(
        {at->path(), *sequence, static_cast<uint64_t>(found.st_size)});
  }
  if (error)
    return errno_failure(error.value(), "list", options_.path);
  std::ranges::sort(all, {}, &stored_backup::sequence);
  return all;
}

result<std::vector<stored_backup>> backup_directory::list() const {
  return list_ending(".backup");
}

result<wall_time> backup_directory::verify(const std::string& path,
                                           uint64_t bytes) const {
  auto header = verify_backup(path, bytes <= options_.loaded_bytes
                                      ? backup_depth::state
                                      : backup_depth::checksums);
  if (!header)
    return std::move(header.error());
  return from_nanoseconds(header->made_ns);
}

std::optional<verified_backup> backup_directory::newest_intact() const {
  for (auto all = list(); all && !all->empty(); all->pop_back())
    if (auto made = verify(all->back().path, all->back().bytes))
      return verified_backup{all->back(), *made};
  return std::nullopt;
}

/// Without this, a disk that holds fewer than `keep` would never get a new one.
status backup_directory::make_room(uint64_t bytes) const {
  auto space = options_.space(options_.path);
  auto reserve = std::min<uint64_t>(space.capacity / 5, largest_reserve);
  if (space.capacity == 0 || space.available >= reserve + bytes)
    return {};
  auto all = list();
  if (!all)
    return std::move(all.error());
  auto kept = newest_intact();
  auto available = space.available;
  std::vector<fs::path> victims;
  for (const auto& one : *all)
    if (kept && one.sequence < kept->file.sequence
        && available < reserve + bytes) {
      victims.push_back(one.path);
      available += one.bytes;
    }
  // Nothing is deleted in vain.
  if (available < reserve + bytes)
    return fail(errc::store_full,
                options_.path.string() + ": a backup would leave less than "
                  + std::to_string(reserve >> 20)
                  + " MiB free; free some space, or change --backup-dir");
  for (const auto& path : victims)
    if (auto bad = delete_file(path))
      return bad;
  return {};
}

/// Creates the directory, and deletes the drafts that a crash has left.
/// @returns the last backup; an empty one if there is none.
result<stored_backup>
backup_directory::prepare(const std::string& label) const {
  if (::mkdir(options_.path.c_str(), 0700) == 0) {
    if (auto bad = sync_directory(options_.path / ".."))
      return bad;
  } else if (errno != EEXIST) {
    return errno_failure(errno, "create", options_.path);
  }
  if (auto drafts = list_ending(label + ".backup.partial"))
    for (const auto& draft : *drafts)
      ::unlink(draft.path.c_str());
  auto all = list();
  if (!all)
    return std::move(all.error());
  return all->empty() ? stored_backup{} : all->back();
}

result<std::unique_ptr<backup_draft>>
backup_directory::begin(wall_time now, const std::string& label) const {
  auto last = prepare(label);
  if (!last)
    return std::move(last.error());
  auto sequence = last->sequence + 1;
  auto path = options_.path
              / (time_in_name(now) + owner_ + std::to_string(sequence) + label
                 + ".backup");
  // The name is new, and some file systems can only rename by replacing.
  auto file = whole_file::begin(path, true);
  if (!file)
    return std::move(file.error());
  return std::make_unique<backup_draft>(
    *this, stored_backup{path, sequence, last->bytes}, std::move(*file), now);
}

status backup_directory::rotate() const {
  auto all = list();
  if (!all)
    return std::move(all.error());
  status failure;
  for (size_t at = 0; at + options_.keep < all->size(); ++at)
    if (auto bad = delete_file((*all)[at].path))
      failure = bad;
  return failure;
}

} // namespace agora::backup
