// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/model/service_id.hpp"

#include "agora/service/state.pb.h"

#include <map>
#include <optional>

namespace agora::service {

/// One copy of an app, or of all containers of a pod.
struct instance {
  InstanceRecord record;
  /// False from a failover until the master has answered for it.
  bool confirmed = true;
  /// Its agent is being drained.
  bool leaving = false;

  bool is_unreachable() const {
    return record.has_unreachable_at();
  }

  /// A pod's containers may also have finished.
  bool is_running() const;

  /// Unset while there is no result, and without health checks.
  std::optional<bool> healthy() const;

  /// Running, healthy and ready, as far as it has such checks; subscribed, if
  /// it is a scheduler.
  bool is_available() const;

  /// Whether it counts towards the number of instances: it is not being killed,
  /// and not unreachable for longer than `strategy` allows.
  bool is_active(const UnreachableStrategy& strategy, timestamp now) const;
};

/// By instance id.
using instance_map = std::map<std::string, instance>;

inline std::string task_id_of(const std::string& instance_id,
                              const InstanceRecord::Task& task) {
  return instance_id + "." + task.name();
}

} // namespace agora::service
