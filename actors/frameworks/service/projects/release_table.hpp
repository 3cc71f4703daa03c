// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "runtime/base/result.hpp"

#include "agora/service/releases.pb.h"

namespace agora::service {

/// One project's releases, by number.
using release_list = std::map<uint32_t, ReleaseRecord>;

/// Null if it has none.
const ReleaseRecord* latest_release(const release_list& list);
const ReleaseRecord* last_success(const release_list& list);

/// Whether the scheduler still works on it.
inline bool is_open(const ReleaseRecord& release) {
  return release.state() == ReleaseRecord::RUNNING || release.may_recover()
         || release.removes_jobs();
}

/// The stored releases of all projects.
class release_table {
public:
  /// Of its keys in the framework's state.
  static constexpr std::string_view prefix = "deployment/release/";

  explicit release_table(kit::commit_queue& commits) : commits_(commits) {
    // nop
  }

  /// @returns errc::store_corrupt.
  status load(const std::string& value);

  /// Also erases the releases that are too many by then.
  void save(ReleaseRecord record);

  void erase_project(const std::string& group);

  /// Each project keeps its latest release and its last success, so only new
  /// projects must then be refused.
  bool is_full() const {
    return bytes_ > bytes_limit();
  }

  /// Of all projects' releases: 96 MiB, and at least 32 in a small scheduler.
  size_t bytes_limit() const;

  /// Empty for an unknown group.
  const release_list& of(const std::string& group) const;

  /// By group. No list is empty.
  const std::map<std::string, release_list>& projects() const {
    return projects_;
  }

private:
  void put(ReleaseRecord record);
  void erase(const std::string& group, uint32_t number);
  void expire(const std::string& group);

  kit::commit_queue& commits_;
  std::map<std::string, release_list> projects_;
  size_t bytes_ = 0;
  /// By group.
  std::map<std::string, size_t> project_bytes_;
};

} // namespace agora::service
