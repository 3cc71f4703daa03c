// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/process/unique_fd.hpp"

#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <thread>

namespace agora {

struct unlinked_file {
  /// Where it was, with " (deleted)" after its name.
  std::filesystem::path path;
  file_identity identity;
  uint64_t bytes = 0;
};

/// Finds the files of one file system that have no name but are not freed,
/// whatever holds them. fanotify gives the handle of each file that loses a
/// link or is created without one. A handle does not hold its file, and opens
/// for as long as something else does. Needs root. From any thread.
class deletion_watch {
public:
  /// @param record Keeps the handles for the next agent process, one a line in
  ///        Base64.
  deletion_watch(std::filesystem::path mount, std::filesystem::path record);

  /// Why it sees no new deletions, if so.
  const status& failure() const {
    return failure_;
  }

  /// Visits the files that still exist, and forgets the others.
  /// @returns errc::limit_reached if events were lost since the last scan, or
  ///          errc::io_failed.
  status scan(const std::function<void(const unlinked_file&)>& visit);

  /// Records what no scan has seen yet, without touching the watched disk.
  status hand_over();

private:
  /// Replaces held_ and the record.
  status hold(std::set<std::string> handles);

  /// Never touches the disk, which may hang.
  void read_events(const std::stop_token& stop);

  std::filesystem::path mount_;
  std::filesystem::path record_;
  status failure_;
  unique_fd events_;

  std::mutex scanning_;
  std::set<std::string> held_;

  std::mutex reporting_;
  std::set<std::string> reported_;
  bool has_lost_events_ = false;

  std::jthread reader_;
};

} // namespace agora
