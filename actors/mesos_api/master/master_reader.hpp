// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/stored_tasks.hpp"
#include "actors/mesos_api/node/node_client.hpp"
#include "runtime/security/private_values.hpp"

namespace agora::mesos {

class leader_announcer;

/// The actors of a master that its HTTP API talks to.
struct master_handles {
  caf::actor_system* system = nullptr;
  master_actor master;
  log_replica_actor log;
  /// Adds the metrics of the other routes on its port. May be null.
  std::function<void(std::map<std::string, double>&)> add_metrics = {};
  /// Null without --zookeeper. It outlives all requests.
  const leader_announcer* announcer = nullptr;
};

/// What the leader knows. The lists come after the tasks were frozen, so they
/// have every framework and agent that a task names.
struct cluster_view {
  stored_tasks tasks;
  /// Their `used` lacks the tasks.
  session::FrameworkList frameworks = {};
  session::AgentList agents = {};
  /// By framework.
  std::map<std::string, std::vector<v1::Offer>> offers = {};
};

/// The reads of a master's HTTP API, for one request on a worker thread. All
/// but `masters` fail with errc::not_leader on a standby.
class master_reader : public node_client {
public:
  master_reader(const master_handles& node, const principal_ptr& who)
    : node_client(*node.system, node.master, who),
      node_(node),
      is_tenant_(!scope_of(who).empty()),
      sees_values_(sees_private_values(who)) {
    // nop
  }

  result<session::MasterList> masters();
  result<session::FrameworkList> frameworks();
  /// Those that have not ended.
  result<session::FrameworkList> frameworks_with_metrics();
  result<session::RoleList> roles();
  result<session::OfferList> offers();

  /// @param only One agent's id; empty for all.
  result<session::AgentList> agents(const std::string& only = {});

  /// Has all that was committed before the call.
  result<stored_tasks> freeze();

  result<cluster_view> view(bool with_agents = true);

private:
  master_handles node_;
  bool is_tenant_;
  bool sees_values_;
};

/// The agents that Mesos would list: neither unreachable, nor awaited by a new
/// leader.
inline bool is_registered(const session::AgentSummary& agent) {
  return agent.state() == "attached" || agent.state() == "detached";
}

} // namespace agora::mesos
