// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"

#include "agora/service/state.pb.h"

#include <map>
#include <set>
#include <string>

namespace agora::service {

/// Keeps older schedulers from running apps without what they do not know.
/// While a feature is in use, the state has a key for it that only schedulers
/// with the feature can load. The others exit before they act.
class requirement_table {
public:
  explicit requirement_table(kit::commit_queue& commits) : commits_(commits) {
    // nop
  }

  /// @returns false unless the key is that of a feature of this release.
  bool load(const std::string& key);

  /// Notes what a service's definitions need; null ones are skipped. Call it
  /// before they are written, so that no crash leaves them without the keys.
  void note_service(const std::string& id,
                    std::initializer_list<const Spec*> specs);

  /// The same for a reservation, which may outlive its service.
  void note_reservation(const std::string& id, const ReservationRecord* record);

  /// Call it after the records that needed the keys have been rewritten.
  void erase_unused();

private:
  void note(const char* key, const std::string& user, bool is_needed);

  kit::commit_queue& commits_;
  /// The services and reservations that need each stored key.
  std::map<std::string, std::set<std::string>, std::less<>> users_;
};

} // namespace agora::service
