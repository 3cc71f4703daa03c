// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent_messages.hpp"

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <vector>

namespace agora {

/// Keeps a volume from having two users at once, and from being removed under
/// one. The master frees the volumes of a framework that has ended, or of a
/// lost task, while their processes may still be in their grace period.
class volume_locks {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using volume_list = std::vector<volume_link>;
  /// Called once; with false if the wait has timed out.
  using continuation = std::function<void(bool)>;

  /// For a container that runs already.
  void hold(const container_id& user, volume_list volumes);

  /// Calls `go`, at once if no other user is in the way. Shared volumes may
  /// have several.
  void acquire(const container_id& user, volume_list volumes,
               time_point deadline, continuation go);

  /// Ends a hold, except that of `kept`.
  void release(const container_id& user, volume_list kept = {});

  /// Ends the user's wait as if it had timed out. Returns false if it has none.
  bool cancel(const container_id& user);

  void expire(time_point now);

private:
  struct waiter {
    container_id user;
    volume_list volumes;
    time_point deadline;
    continuation go;
  };

  bool is_free(const volume_list& volumes) const;

  /// Ends the first wait for which `is_over`; false if there is none.
  bool finish_one(bool acquired,
                  const std::function<bool(const waiter&)>& is_over);

  std::map<container_id, volume_list> held_;
  /// At most one for each container and each destroyed volume.
  std::list<waiter> waiting_;
};

} // namespace agora
