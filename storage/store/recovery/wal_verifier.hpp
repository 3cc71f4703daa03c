// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "storage/store/recovery/wal_format.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace agora {

/// Checks a file in RocksDB's log format record by record, before RocksDB opens
/// it: manifests and write-ahead logs.
///
/// Why, if RocksDB checks itself: with every recovery mode there is one bit in
/// each record (it turns the record type into that of a recycled log) which
/// makes it take the record for the end of the file; and with the mode that
/// tolerates a torn tail, a longer record length in the last 32 KiB does. All
/// later records, synced and acknowledged, are then dropped without a word.
///
/// A torn tail is an incomplete last record with nothing valid behind it, or
/// nothing but zeros: what a crash in the middle of an append leaves. Damage to
/// the length of the very last record looks the same and is not found.
class wal_verifier {
public:
  /// Records never cross a multiple of this.
  static constexpr size_t block_bytes = wal_format::block_bytes;

  /// Where and why a file is damaged.
  struct damage {
    uint64_t offset = 0;
    const char* what = "";
  };

  /// Takes the next block of the file; all but the last one are full.
  /// @returns the damage, if there is any.
  std::optional<damage> check(std::string_view block, bool last);

private:
  std::optional<damage> check_record(std::string_view block, bool last,
                                     size_t& at);

  uint64_t offset_ = 0;
  /// Zeros began: nothing else may follow.
  bool padding_ = false;
};

/// The name of the manifest that the file CURRENT in `db_path` points to.
/// @returns errc::store_corrupt if either is missing; or as errno_failure.
result<std::string> current_manifest(const std::string& db_path);

/// The write-ahead logs in the directory `db_path`, oldest first.
result<std::vector<std::string>> list_logs(const std::string& db_path);

struct verified_logs {
  /// The size of all write-ahead logs.
  uint64_t bytes = 0;
  std::string newest_path;
  /// Where the newest log's torn write begins. See find_torn_write.
  std::optional<size_t> torn_at;

  /// Cuts a torn write off, which RocksDB would refuse, and syncs the newest
  /// log, so that a power cut cannot tear it once it has a successor.
  status repair() const;
};

/// Checks every write-ahead log and the current manifest in the directory
/// `db_path`, changing nothing.
/// @returns errc::store_corrupt naming file and offset, also if there is no
///          write-ahead log or manifest at all, or writes are missing between
///          the two; errc::io_failed.
result<verified_logs> verify_logs(const std::string& db_path);

} // namespace agora
