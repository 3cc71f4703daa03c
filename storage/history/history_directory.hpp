// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/history/archive.hpp"

#include <filesystem>

namespace agora::history {

struct directory_settings {
  /// The database is in its `db`, and the last damaged one in `damaged`.
  std::filesystem::path path;
  archive_settings bounds = {};
  /// Replaces std::filesystem::space in tests.
  std::function<std::filesystem::space_info()> measure_disk = {};
};

/// Keeps an archive on a disk that may be full or damaged. No failure leaves
/// it: recording pauses, and the recorder's health says why. One thread uses
/// it.
class history_directory {
public:
  history_directory(directory_settings settings,
                    std::shared_ptr<recorder> source)
    : settings_(std::move(settings)), source_(std::move(source)) {
    // nop
  }

  /// Opens the archive if it is closed, trims it, and checks the free space.
  void maintain(int64_t now_ns);

  /// Writes what the recorder has queued.
  void write(int64_t now_ns);

  /// Closes the archive if `outcome` is a failure. maintain() opens it again,
  /// or replaces it if it is damaged.
  void check(const status& outcome);

  /// Null while it is closed.
  archive* opened() {
    return archive_.get();
  }

  /// Why it does not record; empty if it does.
  const std::string& problem() const {
    return health_.problem;
  }

private:
  status open();
  std::filesystem::space_info measure_disk() const;
  void pause(std::string problem);

  directory_settings settings_;
  std::shared_ptr<recorder> source_;
  std::unique_ptr<archive> archive_;
  /// Queries may still read a store that the archive has left.
  std::weak_ptr<bulk_store> store_;
  bool is_damaged_ = false;
  history_health health_{.problem = "the history is not open yet"};
};

} // namespace agora::history
