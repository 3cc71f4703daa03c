// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/log_member.hpp"

#include "actors/gateway/gateway_actor.hpp"
#include "actors/replication/log_replica_actor.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/messaging/tcp_gate.hpp"
#include "runtime/node/command_line.hpp"
#include "storage/log/replicated_log.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "tests/agora-load/log/register_owner_actor.hpp"
#include "tools/agorad/child.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include <future>
#include <memory>
#include <random>
#include <utility>

namespace agora::load {

namespace {

constexpr const char* log_name = "registers";
constexpr const char* software = "agora-load log-member";

/// Connections of clients, and those of the other members.
constexpr size_t log_connections_limit = 1'024;

replica_options replica_of(const log_member_settings& settings,
                           const link_actor& link, node_control& control) {
  replica_options replica;
  replica.number = settings.id;
  replica.address = settings.listen;
  for (auto& peer : settings.peers)
    if (peer.number != settings.id)
      replica.peers.push_back(peer);
  replica.bootstrap = settings.bootstrap;
  replica.new_cluster_id = [] {
    return "load-" + std::to_string(std::random_device{}());
  };
  replica.software = software;
  replica.link = link;
  replica.on_failure = [&control](const status& why) {
    control.fail_node(why);
  };
  return replica;
}

/// As a master node's, see actors/master/master_node.cpp.
gateway_options gateway_of(const register_owner_actor& owner,
                           const log_replica_actor& log,
                           const std::string& cluster_id) {
  gateway_options gate;
  gate.admission.cluster_id = cluster_id;
  gate.admission.software = software;
  gate.admission.connections_limit = log_connections_limit;
  constexpr auto high = caf::message_priority::high;
  gate.services[session::SCHEDULER]
    = bind_owner<session::SchedulerToMaster, high>(owner);
  gate.services[session::TOOL] = bind_owner<session::ToolRequests, high>(owner);
  gate.services[session::REPLICA]
    = bind_owner<session::ReplicaMessages, high>(log);
  return gate;
}

struct member_actors {
  register_owner_actor owner;
  log_replica_actor log;
  local_gateway_actor gateway;
};

member_actors spawn_member(caf::actor_system& system,
                           std::shared_ptr<replicated_log> log,
                           replica_options replica) {
  auto spawned = std::make_shared<std::promise<member_actors>>();
  auto all = spawned->get_future();
  register_owner_begin begin;
  begin.own_address = to_string(replica.address);
  begin.on_failure = replica.on_failure;
  begin.companions = [&system, spawned, log, replica = std::move(replica)](
                       const register_owner_actor& owner) {
    member_actors actors;
    actors.owner = owner;
    actors.log
      = system.spawn(log_replica, replica, log, log_owner_actor{owner});
    actors.gateway
      = system.spawn(gateway, gateway_of(owner, actors.log, log->cluster_id()));
    spawned->set_value(actors);
    return master_companions{actors.log, actors.gateway};
  };
  system.spawn(register_owner, std::move(begin));
  return all.get();
}

result<running_node> start(const log_member_settings& settings,
                           std::shared_ptr<store>& disk,
                           caf::actor_system& system, node_control& control) {
  if (settings.end_with_parent != 0
      && !end_with_parent(settings.end_with_parent))
    return fail(errc::shutting_down, "the parent has ended already");
  auto opened = open_rocksdb_store(settings.data.string());
  if (!opened)
    return opened.error();
  disk = std::move(*opened);
  log_settings limits;
  limits.retained_entries = settings.retained_entries;
  limits.retained_bytes = settings.retained_bytes.bytes;
  auto log
    = replicated_log::open(disk, log_name, limits, std::random_device{}());
  if (!log)
    return log.error();
  auto link = system.spawn(tcp_link, tcp_link_options{});
  auto replica = replica_of(settings, link, control);
  if (auto bad = check_replica(replica, **log))
    return bad;
  auto actors = spawn_member(system, std::move(*log), std::move(replica));
  const auto& [host, port] = settings.listen;
  auto open = open_gate(system, actors.gateway, host, port);
  if (!open)
    return open.error();
  logfmt::info("log member up listen={} id={}", to_string(settings.listen),
               settings.id);
  running_node running;
  running.shut_down = [&system, link, actors, bound = *open] {
    close_gate(system, bound);
    constexpr auto reason = caf::exit_reason::user_shutdown;
    caf::anon_send_exit(actors.gateway, reason);
    caf::anon_send_exit(actors.owner, reason);
    caf::anon_send_exit(actors.log, reason);
    caf::anon_send_exit(link, reason);
  };
  return running;
}

} // namespace

void add_log_member_options(command& cmd, log_member_settings& settings) {
  cmd.flags_only();
  cmd.option("--id", settings.id, "which member this is");
  cmd.option("--listen", settings.listen, "where the others reach it");
  cmd.option("--peers", settings.peers, "all members that found the log");
  cmd.flag("--bootstrap", settings.bootstrap, "found the log");
  cmd.option("--data", settings.data, "directory for the log's database");
  cmd.option("--retained-entries", settings.retained_entries,
             "applied entries that are kept for members that lag");
  cmd.option("--retained-bytes", settings.retained_bytes,
             "and their bytes, whichever leaves more out");
  cmd.option("--end-with-parent", settings.end_with_parent,
             "the process that started this one, by its id: end when it ends");
  add_node_options(cmd, settings.node);
}

int run_log_member(log_member_settings settings) {
  settings.node.program = software;
  // Lives until every actor has ended.
  std::shared_ptr<store> disk;
  return run_node(settings.node,
                  [&](caf::actor_system& system, node_control& control) {
                    return start(settings, disk, system, control);
                  });
}

} // namespace agora::load
