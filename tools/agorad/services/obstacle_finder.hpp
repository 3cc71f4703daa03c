// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_api.hpp"
#include "actors/security/master_link.hpp"
#include "runtime/workers/job_lane.hpp"

namespace agora {

/// Answers a scheduler's POST /agora/obstacles. It keeps nothing between two
/// plans, so each is a job.
class obstacle_finder {
public:
  explicit obstacle_finder(masters_actor masters)
    : masters_(std::move(masters)) {
    // nop
  }

  /// Thread-safe, and never blocks.
  void find(json_value plan, const http_reply_ptr& reply);

private:
  masters_actor masters_;
  /// No job may outlive the actor system. They fail once the link has ended.
  job_lane plans_{"obstacles", {.grace = {}}};
};

} // namespace agora
