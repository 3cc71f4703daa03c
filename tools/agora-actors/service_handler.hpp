// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-actors/service.hpp"

namespace agora::actors_operator {

/// What a shard's leader has said at /status. It is not stored.
struct shard_sight {
  /// A MemberStatus; null if no leader has answered lately.
  json_value status = {};
  /// The number of its instance.
  uint32_t leader = 0;
  durable::time_point seen_at = {};
  size_t open_questions = 0;
  /// By the instance's key.
  std::map<std::string, durable::time_point> unavailable_since = {};
};

struct watched_service {
  service stored;
  std::vector<shard_sight> shards;

  explicit watched_service(service record)
    : stored(std::move(record)), shards(stored.shards()) {
    // nop
  }
};

/// Throws on a failure, which discards the transaction.
void require(const status& done);

/// Brings one service a step towards what is wanted. It is on no call's path,
/// and chooses no leader or member of a log.
struct service_handler {
  durable::context& cluster;
  watched_service& watched;

  /// Stores the service, and states its secrets and apps.
  void save() const;

  /// Begins the release of a program.
  void release(json_value program) const;

  /// Once a second, and after each change.
  void review() const;

  /// By shard.
  std::vector<durable::owned_report> apps() const;

  /// Whether each member runs the stated definition, and votes.
  bool is_complete() const;

private:
  void end_founding() const;
  void follow_release() const;
  void replace_dead_member(uint32_t shard,
                           const durable::owned_report& app) const;
};

/// Whether the leader has this member, with a vote and a connection.
bool is_voting(const shard_sight& sight, uint32_t number);

} // namespace agora::actors_operator
