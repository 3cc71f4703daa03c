// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>
#include <unordered_set>
#include <vector>

namespace agora {

/// A copy of a volume on the same machine. Each pass reads only the files whose
/// inode or ctime has changed since the pass before, so the last one is short.
/// It follows no link, even one that takes a directory's place meanwhile.
///
/// Rsync would need a process, a listing and checksums while the app is paused.
struct volume_mirror {
  struct pass {
    /// Asked at each step. An error ends the pass.
    std::function<status()> check;
    /// Set for the last pass. It fails if a file has changed since then.
    std::optional<std::chrono::system_clock::time_point> paused_at = {};
  };

  /// Blocks. @returns the bytes that it has read.
  result<uint64_t> update(const pass& wanted);

  std::filesystem::path volume;
  /// A directory that nobody else can reach.
  std::filesystem::path copy;
  /// The share of the disk that the copy leaves free.
  double headroom = 0;
  /// Of the files that the copy has in full.
  std::unordered_set<size_t> stamps = {};
};

/// Fails before anything is copied if the copies would not fit above the
/// headroom. Until then, other tasks would lack the room that they take.
/// Blocks.
/// @returns errc::store_full.
status check_room_for(const std::vector<volume_mirror>& mirrors);

} // namespace agora
