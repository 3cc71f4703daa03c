// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/master_node.hpp"

#include "actors/allocator/allocator_actor.hpp"
#include "actors/gateway/gateway_actor.hpp"
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/actor/master_actor.hpp"
#include "actors/replication/log_replica_actor.hpp"
#include "storage/cluster/format/stored_state.hpp"
#include "storage/history/history_directory.hpp"
#include "storage/log/replicated_log.hpp"


#include <spdlog/fmt/fmt.h>

#include <memory>
#include <random>
#include <string>
#include <utility>

namespace agora {

namespace {

/// Random: two clusters founded at the same moment must differ.
std::string random_cluster_id() {
  std::random_device entropy;
  return fmt::format("{:08x}{:08x}{:08x}{:08x}", entropy(), entropy(), entropy(), entropy());
}

/// A copy of a lone master's directory begins a branch of the log, as a
/// restored backup does: whoever has what the cluster did since the copy was
/// made shall not be taken in with it. Where there are other members, theirs
/// are copies of the same moment, and one log still.
status begin_branch_if_alone(replicated_log& log) {
  auto& members = log.machine().log().members();
  if (members.members().size() != 1 || !members.is_voter(log.machine().self()))
    return {};
  std::random_device entropy;
  uint64_t number = 0;
  while (number == 0)
    number = uint64_t{entropy()} << 32 | entropy();
  return log.begin_branch(number);
}

gateway_options gateway_for(const master_node_options& options,
                            const master_node& node,
                            const std::string& cluster_id) {
  gateway_options gate;
  gate.admission.cluster_id = cluster_id;
  gate.admission.software = options.settings.software;
  gate.admission.sessions_limit = options.sessions_limit;
  gate.admission.connections_limit = options.connections_limit;
  gate.limits = options.sessions;
  gate.services[session::AGENT]
    = bind_owner<session::AgentToMaster>(node.master);
  // Frameworks and people are few and wait; behind ten thousand agents that
  // attach at once they would for seconds.
  constexpr auto high = caf::message_priority::high;
  gate.services[session::SCHEDULER]
    = bind_owner<session::SchedulerToMaster, high>(node.master);
  gate.services[session::TOOL]
    = bind_owner<session::ToolRequests, high>(node.master);
  // Who dials is told by the gateway what holds for the session.
  gate.limits_of[session::REPLICA] = options.replica.sessions;
  // The other masters wait for nobody's proposals.
  gate.services[session::REPLICA]
    = bind_owner<session::ReplicaMessages, high>(node.log);
  return gate;
}

} // namespace

result<master_node> spawn_master_node(caf::actor_system& system,
                                      std::shared_ptr<store> data,
                                      master_node_options options) {
  auto seed
    = options.election_seed ? *options.election_seed : std::random_device{}();
  auto opened = replicated_log::open(std::move(data), cluster_log_name,
                                     options.log, seed);
  if (!opened)
    return std::move(opened.error());
  std::shared_ptr<replicated_log> log{std::move(*opened)};
  if (auto bad = check_replica(options.replica, *log))
    return bad;
  if (options.restored)
    if (auto bad = begin_branch_if_alone(*log))
      return bad;
  auto state = load_stored_state(*log, options.limits);
  if (!state)
    return std::move(state.error());
  const auto& authority = options.settings.authority;
  if (const auto& access = state->cluster.access();
      authority ? !authority->keys().follow(access)
                : access.find(access_keys::key) != nullptr)
    return fail(errc::invalid_config,
                "these data are of a secure cluster, and this master does not "
                "have its key; name a copy of cluster.key with --key-file");
  // Revocations count before the first peer comes.
  if (authority)
    authority->publish({state->cluster, false});
  master_begin begin;
  begin.settings = options.settings;
  begin.state = std::make_shared<cluster_state>(std::move(state->cluster));
  begin.applied_index = state->index;
  begin.new_allocator = [&system](const master_actor& owner) {
    return system.spawn(allocator, offer_sender_actor{owner});
  };
  begin.restored = options.restored;
  begin.clock = options.clock;
  begin.on_failure = options.on_failure;
  auto cluster_id = log->cluster_id();
  auto& replica = options.replica;
  replica.on_failure = options.on_failure;
  replica.entry_version = cluster_version;
  if (!replica.new_cluster_id)
    replica.new_cluster_id = random_cluster_id;
  history::history_actor keeper;
  if (const auto& source = options.settings.recorder; options.history_disk)
    begin.history_keeper = keeper = history::spawn_history(system, {std::make_shared<history::history_directory>(*options.history_disk, source), source, replica.number, replica.link, options.clock});
  master_node node;
  node.master = system.spawn(master, std::move(begin));
  node.log = system.spawn(log_replica, std::move(replica), std::move(log),
                          log_owner_actor{node.master});
  auto gate = system.spawn(gateway, gateway_for(options, node, cluster_id));
  caf::anon_send(node.master, master_companions{node.log, gate});
  if (keeper)
    caf::anon_send(keeper, node.master, log_actor{node.log});
  // Without a gateway nobody would ever come in again.
  gate->add_link(caf::actor_cast<caf::abstract_actor*>(node.master));
  node.gateway = std::move(gate);
  return node;
}

} // namespace agora
