// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/drain_handler.hpp"
#include "actors/frameworks/service/placement/launch_queue.hpp"

namespace agora::service {

/// The replacement of one instance by one on a given agent.
struct instance_move {
  std::string instance;
  std::string agent;
  timestamp started_at = 0;
  /// The host that the instance leaves.
  std::string from;
  /// The service's instances at the start.
  std::set<std::string> peers = {};
  std::string successor = {};
  bool has_ended = false;
  /// Why it was given up; empty otherwise.
  std::string failure = {};
};

/// Moves one instance of a service at a time, for a rebalance. The
/// instance is marked as leaving, so the planners replace it as in a drain.
/// Unlike a drain, a move is given up at the first trouble.
///
/// Nothing is stored: a new scheduler finds at most one instance too many or
/// too few, and corrects that as always.
class move_handler {
public:
  move_handler(service_context& context, const drain_handler& drains,
               launch_queue& launches)
    : context_(context), drains_(drains), launches_(launches) {
    // nop
  }

  /// Why no move of the service can start now; empty if one can.
  std::string obstacle(const service_entry& service) const;

  /// Repeating the running move changes nothing.
  /// @returns errc::conflict with the reason.
  status start(service_entry& service, const std::string& instance_id,
               const std::string& agent);

  /// @returns when to call it again.
  std::optional<timestamp> review(service_entry& service);

  /// The service's running or latest move; null if there is none.
  const instance_move* last_of(const std::string& service) const;

  bool is_moving(const std::string& service,
                 const std::string& instance_id) const;

  uint64_t completed = 0;
  uint64_t abandoned = 0;

private:
  std::string trouble(const service_entry& service,
                      const instance_move& move) const;
  void end(service_entry& service, instance_move& move, std::string failure);

  service_context& context_;
  const drain_handler& drains_;
  launch_queue& launches_;
  std::map<std::string, instance_move> moves_;
};

} // namespace agora::service
