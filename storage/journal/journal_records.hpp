// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace agora {

/// What a journal was given at once, and whose write was waited for before the
/// next one began. In a file, it follows a head of
///
///     checksum of the payload   4 bytes, CRC-32C
///     size of the payload       4 bytes
///     number                    8 bytes; of one record after the other, from 1
///     checksum of the head      4 bytes, CRC-32C of those before it
///
/// with the lowest byte first, and behind the last record there is nothing, or
/// zeros.
struct journal_record {
  uint64_t number = 0;
  std::string_view payload;

  static constexpr size_t head_bytes = 20;
};

/// Reads the records of one file.
class journal_records {
public:
  /// What is behind the last record that is whole.
  enum class ending : uint8_t {
    /// Nothing, or zeros.
    clean,
    /// A write that a crash or a power cut has torn. Nobody was told that it is
    /// durable.
    torn,
    /// Records that were durable once, or one that is not as it was written.
    damaged,
  };

  /// @param file All of it; must outlive this object.
  /// @param number Of its first record.
  journal_records(std::string_view file, uint64_t number)
    : file_(file), next_(number) {
    // nop
  }

  /// @returns nothing at the end; see `end`.
  std::optional<journal_record> next();

  /// Up to where records were read.
  size_t offset() const noexcept {
    return at_;
  }

  /// Judges what follows. Disks write sectors of 512 bytes whole or not at all,
  /// and in any order: of a torn write, some are what they were before, zeros,
  /// or behind the end of the file. Damage looks the same only at the very end:
  /// if zeros were put over it, or if the last record holds a sector of them.
  ending end() const;

private:
  std::optional<journal_record> record_at(size_t at) const;
  bool is_zero(size_t from, size_t until) const;
  bool has_lost_sector(size_t from, size_t until) const;
  bool has_record_behind(size_t until) const;

  std::string_view file_;
  uint64_t next_;
  size_t at_ = 0;
};

} // namespace agora
