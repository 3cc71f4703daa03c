// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/instance_tracker.hpp"
#include "actors/frameworks/service/deployment/rollout_planner.hpp"

namespace agora::service {

/// An instance with a volume stops before its successor starts, so a slow or
/// failing pull would be an outage. This keeps the instance until its agent has
/// the new images. Nothing is stored: a new scheduler asks again.
class pull_handler {
public:
  pull_handler(service_context& context, instance_tracker& instances)
    : context_(context), instances_(instances) {
    // nop
  }

  /// Takes the kills that must wait out of the plan, and sends the calls that
  /// are due.
  /// @param is_connected Without a master, silence says nothing about an agent.
  /// @returns when to call it again.
  std::optional<timestamp> hold_kills(service_entry& service,
                                      const service_goal& goal,
                                      rollout_plan& plan, bool is_connected);

  void take_result(const v1::ImagePull& result);

private:
  /// @returns whether the instance must wait.
  bool pull(const std::string& id, instance& which, const version_goal& target,
            bool is_connected);

  service_context& context_;
  instance_tracker& instances_;
  /// From the clock, so that an agent never takes it for an earlier attempt.
  uint64_t last_request_ = 0;
};

bool is_kept_for_pull(const service_entry& service);

/// Empty unless an instance is kept for a pull that runs.
std::string explain_pull(const service_entry& service);

} // namespace agora::service
