// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "runtime/base/result.hpp"

#include <set>
#include <string>
#include <string_view>

namespace agora::kit {

/// A scheduler of the previous release would drop what is new in this one, and
/// run a definition without it. So while a record needs this release, the state
/// has the key "requires/N", at which earlier schedulers exit before they act.
class requirements {
public:
  explicit requirements(commit_queue& commits) : commits_(commits) {
    // nop
  }

  /// Whether `key` is such a key, or one of those that releases up to 0.24 have
  /// stored for single features.
  static bool has_key(std::string_view key);

  /// @pre has_key(key).
  /// @returns errc::version_mismatch if the key names a later release.
  status load(const std::string& key);

  /// Notes whether a record needs this release now. Call it before the record
  /// is written, so that no crash leaves the record without the key.
  void note(const std::string& record, bool needs_this_release);

  /// The same for a record that was stored with the key. It writes nothing.
  void note_loaded(const std::string& record, bool needs_this_release);

  /// Call it after the records that needed the key have been rewritten.
  void erase_unused();

private:
  commit_queue& commits_;
  /// The records that need this release.
  std::set<std::string> users_;
  bool is_stored_ = false;
};

} // namespace agora::kit
