// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/backup/backup_draft.hpp"

#include "runtime/process/unique_fd.hpp"
#include "storage/journal/errno_failure.hpp"

#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

namespace agora::backup {

namespace {

constexpr uint64_t unsynced_bytes = uint64_t{4} << 20;

std::string draft_path(const stored_backup& expected) {
  return expected.path.string() + ".partial";
}

/// Syncs the file and drops it from the page cache. So no large fsync delays
/// those of the log, and the verification reads what is on the disk.
status write_back(const std::string& path) {
  const unique_fd file{::open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW)};
  if (file.get() < 0 || ::fdatasync(file.get()) != 0)
    return errno_failure(errno, "write", path);
  ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  return {};
}

} // namespace

backup_draft::backup_draft(backup_directory directory, stored_backup expected,
                           whole_file file, wall_time now)
  : directory_(std::move(directory)),
    expected_(std::move(expected)),
    file_(std::move(file)),
    now_(now) {
  // nop
}

status backup_draft::write(std::string_view bytes) {
  auto total = std::max(expected_.bytes, file_.size() + bytes.size());
  if (auto bad = directory_.make_room(total - file_.size()))
    return bad;
  if (auto bad = file_.write(bytes))
    return bad;
  if (file_.size() - synced_bytes_ < unsynced_bytes)
    return {};
  synced_bytes_ = file_.size();
  return write_back(draft_path(expected_));
}

status backup_draft::append(const session::BackupPart& part) {
  // The log knows no epoch; a restore takes it from the records.
  if (!std::exchange(has_header_, true))
    if (auto bad = writer_.begin({part.cluster_id(),
                                  {part.last().term(), part.last().index()},
                                  {},
                                  to_nanoseconds(now_)}))
      return bad;
  for (const auto& record : part.records())
    if (auto bad = writer_.add(record.key(), record.value()))
      return bad;
  return {};
}

result<stored_backup> backup_draft::finish() {
  if (auto bad = writer_.end())
    return bad;
  if (auto bad = write_back(draft_path(expected_)))
    return bad;
  if (auto made = directory_.verify(draft_path(expected_), file_.size()); !made)
    return std::move(made.error());
  if (auto bad = file_.finish())
    return bad;
  return stored_backup{expected_.path, expected_.sequence, file_.size()};
}

} // namespace agora::backup
