// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/network/service_directory.hpp"
#include "actors/master/state/master_context.hpp"

#include <map>
#include <set>

namespace agora::network {

/// An agent that has reported in its present session.
struct fed_agent {
  std::set<identity> clients;
  audience_set audiences;
  /// As in Report::State.
  std::string nodes_digest;
  bool has_begun_snapshot = false;
  /// The sequences of the update that has ended its snapshot (0 until then), of
  /// the last one with services, and of the last that its kernel has.
  uint64_t snapshot = 0;
  uint64_t sent = 0;
  uint64_t applied = 0;

  // What it has yet to get. Only names wait here, so a slow agent gets the
  // newest version of each, once.
  std::set<std::string> unsent_nodes;
  std::set<std::string> unsent_tenants;
  /// With whether it lacks only the last change.
  std::map<identity, bool> unsent_services;
  std::set<identity> unserved;
};

/// Sends the updates of one leadership, with rising sequences.
class update_sender {
public:
  explicit update_sender(master_context& context) : context_(context) {
    // nop
  }

  /// @param services Serialized updates, which a parser merges into this one.
  /// @returns its sequence.
  /// @pre The agent is attached.
  uint64_t send(const agent_id& agent, Update update,
                const std::string& services = {});

  /// The log's settings with `mesos_dns` filled in, or else `is_disabled`.
  Update settings() const;

  /// For later settings(); see Update.tunnels_hosts.
  /// @returns whether that is a change.
  bool set_tunnels_hosts(bool value) {
    return std::exchange(tunnels_hosts_, value) != value;
  }

private:
  master_context& context_;
  bool tunnels_hosts_ = false;
  uint64_t sequence_ = 0;
};

/// Keeps each agent's copy of the nodes, and of the services that its clients
/// may reach, equal to the leader's.
class agent_feed {
public:
  agent_feed(master_context& context, update_sender& sender,
             const service_directory& directory, address_planner& planner)
    : context_(context),
      sender_(sender),
      directory_(directory),
      planner_(planner) {
    // nop
  }

  /// @pre The agent is attached, and the report's state is screened.
  void take(const agent_id& agent, const Report& report);

  /// The agent's next report is answered with a snapshot.
  void forget(const agent_id& agent);

  void repeat_snapshots();
  void node_changed(const std::string& node);
  void tenant_changed(const std::string& tenant);
  void service_changed(const identity& name, const audience_set& concerned);

  /// Sends what the sessions have room for.
  /// @returns whether a full session holds something back.
  bool flush();

  /// Null unless the agent is attached and has been sent its snapshot.
  const fed_agent* find(const agent_id& agent) const;

  const std::set<agent_id>& agents_with(const audience& clients) const {
    return listeners_.of(clients);
  }

private:
  void set_clients(const agent_id& agent, fed_agent& fed,
                   std::set<identity> clients);
  bool awaits_log(const agent_id& agent, const fed_agent& fed) const;
  void add_served(fed_agent& fed, Update& update, size_t& bytes) const;

  Update begin_snapshot(const agent_id& agent, fed_agent& fed);

  /// @returns whether another update must follow.
  bool send_next(const agent_id& agent, fed_agent& fed);

  master_context& context_;
  update_sender& sender_;
  const service_directory& directory_;
  address_planner& planner_;
  std::map<agent_id, fed_agent> agents_;
  set_index<audience, agent_id> listeners_;
  /// The agents that have yet to get something.
  std::set<agent_id> behind_;
  /// Of the log's nodes; empty until it is needed.
  std::string nodes_digest_;
};

} // namespace agora::network
