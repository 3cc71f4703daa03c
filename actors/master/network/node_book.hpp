// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"
#include "runtime/base/deadline_queue.hpp"
#include "runtime/network/network_policy.hpp"

#include <map>
#include <set>

namespace agora {
class offer_desk;
}

namespace agora::network {

/// What agents have reported of their part of the network, and the feature
/// `network:cluster` that follows from it.
class node_book {
public:
  node_book(master_context& context, offer_desk& offers)
    : context_(context), offers_(offers) {
    // nop
  }

  /// Sets the feature before the agent is announced to the allocator.
  void attached(const agent_id& agent);

  /// The agent is sent the settings. Unless it reports in time it loses the
  /// feature: tasks that are placed there would wait for their network.
  void await_report(const agent_id& agent);

  bool is_awaited(const agent_id& agent) const {
    return awaited_.contains(agent);
  }

  std::optional<std::chrono::steady_clock::time_point> next_deadline() const {
    return awaited_.next();
  }

  void take(const agent_id& agent, const Condition& condition);
  void forget(const agent_id& agent);

  /// Sets the feature anew, and rescinds the offers that have the old one.
  void review(const agent_id& agent);
  void review_all();

  /// Tells the allocator and the frameworks of changed features.
  /// @returns whether an agent has to wait for a later call.
  bool flush();

  /// The last report. Its `problem` also has the leader's reasons.
  /// @pre The network is enabled.
  Condition condition_of(const agent_id& agent) const;

  /// Whether its --cni-config-dir has a network that is called `cluster`.
  bool has_own_network(const agent_id& agent) const {
    return own_networks_.contains(agent);
  }

private:
  /// @returns whether the feature has changed.
  bool set_feature(const agent_id& agent);

  master_context& context_;
  offer_desk& offers_;
  /// They outlive sessions, so that an attachment does not change the feature.
  std::map<agent_id, Condition> conditions_;
  std::set<agent_id> own_networks_;
  std::set<agent_id> unannounced_;
  deadline_queue<agent_id> awaited_;
};

} // namespace agora::network
