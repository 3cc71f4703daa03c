// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/shard/keeper_actor.hpp"
#include "runtime/messaging/tcp_link_actor.hpp"
#include "storage/log/log_settings.hpp"

namespace agora::shards {

/// A rolling upgrade must not cost a snapshot, so far more entries are kept
/// than for masters.
log_settings shard_log_settings();

struct member_options {
  shard_settings settings;
  /// From 0. In a service that is being founded, the first founds the log.
  uint32_t instance = 0;
  /// See Standing.
  std::vector<std::string> layout;
  log_settings log = shard_log_settings();
  schema_ptr schema;
  std::shared_ptr<store> disk;
  worker_actor worker;
  link_actor link;
  wall_clock wall = system_wall_clock();
  /// Different for each start.
  uint64_t seed = 0;
  /// The process has to end. From any thread.
  std::function<void(const status&)> on_failure;
};

struct member_node {
  keeper_actor keeper;
  log_replica_actor log;
  caller_actor caller;
  local_gateway_actor gateway;
};

/// Spawns the actors of one member of one shard, in a process or a simulation.
/// @returns errc::store_foreign if the disk has another log; and as
///          replicated_log::open.
result<member_node> spawn_member(caf::actor_system& system,
                                 const member_options& options);

} // namespace agora::shards
