// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/store/recovery/wal_verifier.hpp"

#include "runtime/base/logfmt.hpp"
#include "storage/journal/errno_failure.hpp"
#include "storage/store/recovery/damage_advice.hpp"
#include "storage/store/recovery/sequence_numbers.hpp"
#include "storage/store/recovery/torn_write.hpp"
#include "storage/store/recovery/wal_format.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace agora {

namespace {

namespace fs = std::filesystem;
using namespace wal_format;

bool holds_record_behind(std::string_view block, size_t at) {
  for (++at; at + header_bytes <= block.size(); ++at)
    if (is_valid_record(block, at))
      return true;
  return false;
}

bool all_zero(std::string_view bytes) {
  return bytes.find_first_not_of('\0') == std::string_view::npos;
}

} // namespace

std::optional<wal_verifier::damage> wal_verifier::check(std::string_view block,
                                                        bool last) {
  size_t at = 0;
  std::optional<damage> found;
  // What is shorter than a header is the unused end of a block, or torn.
  while (!found && !padding_ && at + header_bytes <= block.size())
    found = check_record(block, last, at);
  if (!found && padding_ && !all_zero(block.substr(std::min(at, block.size()))))
    found = damage{offset_ + at, "zeros with data behind them"};
  offset_ += block.size();
  return found;
}

/// Checks the record at `at` and moves `at` behind it, or behind the block if
/// the rest is torn.
std::optional<wal_verifier::damage>
wal_verifier::check_record(std::string_view block, bool last, size_t& at) {
  auto length = length_at(block, at);
  auto type = type_at(block, at);
  if (type == 0 && length == 0) {
    padding_ = true;
    return std::nullopt;
  }
  if (type == 0 || type > last_type)
    return damage{offset_ + at, "a record of unknown type"};
  if (length > block.size() - at - header_bytes) {
    if (!last || holds_record_behind(block, at))
      return damage{offset_ + at, "a record with a wrong length"};
    at = block.size();
    return std::nullopt;
  }
  if (!checksum_matches(block, at))
    return damage{offset_ + at, "a record with a wrong checksum"};
  at += header_bytes + length;
  return std::nullopt;
}

namespace {

/// @returns where a torn write begins, if the file `may_be_torn`.
result<std::optional<size_t>>
verify_file(const fs::path& file, std::string_view bytes, bool may_be_torn) {
  auto torn_at = may_be_torn ? find_torn_write(bytes) : std::nullopt;
  auto whole = bytes.substr(0, torn_at.value_or(bytes.size()));
  wal_verifier verifier;
  for (size_t at = 0; at < whole.size(); at += block_bytes)
    if (auto found = verifier.check(whole.substr(at, block_bytes),
                                    at + block_bytes >= whole.size()))
      return fail(errc::store_corrupt,
                  file.string() + " is damaged: " + found->what + " at byte "
                    + std::to_string(found->offset) + "; nothing was changed"
                    + damage_advice);
  return torn_at;
}

/// @returns as last_flushed_sequence.
result<std::optional<uint64_t>> verify_manifest(const std::string& path) {
  auto bytes = read_stored_file(path);
  if (!bytes)
    return std::move(bytes.error());
  if (auto checked = verify_file(path, *bytes, false); !checked)
    return std::move(checked.error());
  return last_flushed_sequence(*bytes);
}

} // namespace

result<std::string> current_manifest(const std::string& db_path) {
  auto line = read_stored_file(db_path + "/CURRENT");
  if (!line && code_of(line.error()) != errc::not_found)
    return line;
  auto name = line ? line->substr(0, line->find('\n')) : "";
  if (std::error_code error; !fs::is_regular_file(db_path + '/' + name, error))
    return fail(errc::store_corrupt,
                db_path + " has lost its manifest or the file CURRENT");
  return name;
}

status verified_logs::repair() const {
  auto fd = ::open(newest_path.c_str(), O_WRONLY | O_CLOEXEC);
  if (fd < 0)
    return errno_failure(errno, "open", newest_path);
  auto done = (!torn_at || ::ftruncate(fd, static_cast<off_t>(*torn_at)) == 0)
              && ::fsync(fd) == 0;
  auto error = errno;
  ::close(fd);
  if (!done)
    return errno_failure(error, "repair", newest_path);
  if (torn_at)
    logfmt::warn("dropped a torn, unacknowledged write file={} byte={}",
                 newest_path, *torn_at);
  return {};
}

result<std::vector<std::string>> list_logs(const std::string& db_path) {
  std::error_code error;
  std::vector<std::string> files;
  for (fs::directory_iterator at{db_path, error}, end; !error && at != end;
       at.increment(error))
    if (at->path().extension() == ".log")
      files.push_back(at->path());
  if (error && error != std::errc::no_such_file_or_directory)
    return fail(errc::io_failed,
                "cannot list " + db_path + ": " + error.message());
  if (error)
    return fail(errc::store_corrupt, db_path + " is missing");
  // Numbers grow beyond their six digits.
  std::ranges::sort(files, {}, [](const std::string& file) {
    return std::pair{file.size(), file};
  });
  return files;
}

result<verified_logs> verify_logs(const std::string& db_path) {
  auto listed = list_logs(db_path);
  if (!listed)
    return std::move(listed.error());
  auto& files = *listed;
  // An open database has one at any time, and a closed one keeps it.
  if (files.empty())
    return fail(errc::store_corrupt,
                db_path + " has lost its write-ahead log (*.log)");
  auto manifest = current_manifest(db_path);
  if (!manifest)
    return std::move(manifest.error());
  auto flushed = verify_manifest(db_path + '/' + *manifest);
  if (!flushed)
    return std::move(flushed.error());
  verified_logs logs;
  logs.newest_path = files.back();
  std::optional<uint64_t> first;
  for (auto& file : files) {
    auto bytes = read_stored_file(file);
    if (!bytes)
      return std::move(bytes.error());
    auto torn_at = verify_file(file, *bytes, file == files.back());
    if (!torn_at)
      return std::move(torn_at.error());
    logs.torn_at = *torn_at;
    logs.bytes += bytes->size();
    if (!first)
      first = first_logged_sequence(*bytes);
  }
  // RocksDB would open, and delete the tables that the manifest does not name.
  if (first && *flushed && *first > **flushed + 1)
    return fail(errc::store_corrupt,
                db_path + '/' + *manifest + " ends with write "
                  + std::to_string(**flushed) + ", and the logs begin with "
                  + std::to_string(*first)
                  + ": it was shortened, or a log is lost; nothing was changed"
                  + damage_advice);
  return logs;
}

} // namespace agora
