// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/member/member_node.hpp"

#include "actors/durable/caller/caller_actor.hpp"
#include "actors/gateway/gateway_actor.hpp"
#include "actors/replication/log_replica_actor.hpp"
#include "runtime/base/words.hpp"

#include <caf/actor_system.hpp>

#include <random>

namespace agora::shards {

namespace {

constexpr const char* log_name = "actors";

result<std::shared_ptr<replicated_log>> open_log(const member_options& options,
                                                 std::mt19937_64& random) {
  auto log
    = replicated_log::open(options.disk, log_name, options.log, random());
  if (!log)
    return log.error();
  const auto& settings = options.settings;
  const auto& id = (*log)->cluster_id();
  if (!settings.logs.empty() && !id.empty()
      && id != settings.logs[settings.shard])
    return fail(errc::store_foreign,
                options.disk->path() + " has the log of another shard");
  if (settings.logs.empty() && options.instance == 0 && id.empty()) {
    auto alone
      = configuration::make({{(*log)->machine().self(), 1, settings.address}});
    if (auto bad = alone ? (*log)->found(std::to_string(random()), *alone)
                         : alone.error())
      return bad;
  }
  return std::shared_ptr{std::move(*log)};
}

/// A member's calls to itself need no socket.
link_actor spawn_shortcut(caf::actor_system& system, link_actor link,
                          node_address own, gateway_actor gateway) {
  return system.spawn([link = std::move(link), own = std::move(own),
                       gateway = std::move(gateway)](
                        link_actor::pointer self) -> link_actor::behavior_type {
    return {[=](const std::string& host,
                uint16_t port) -> caf::result<gateway_actor> {
      if (own == node_address{host, port})
        return gateway;
      return self->delegate(link, host, port);
    }};
  });
}

gateway_options gateway_of(const member_node& node) {
  constexpr size_t connections_limit = 4'096;
  gateway_options gate;
  gate.admission.software = actors_software;
  gate.admission.connections_limit = connections_limit;
  gate.limits = caller_session_limits();
  gate.limits_of[session::REPLICA] = replica_options::replica_session_limits();
  gate.services[session::CALLER] = bind_owner<Requests>(node.keeper);
  gate.services[session::REPLICA]
    = bind_owner<session::ReplicaMessages, caf::message_priority::high>(
      node.log);
  return gate;
}

} // namespace

log_settings shard_log_settings() {
  log_settings settings;
  settings.retained_entries = 1'000'000;
  settings.retained_bytes = uint64_t{256} << 20;
  settings.awaited_bytes = uint64_t{512} << 20;
  // Storing a state costs more than logging it, so a busy actor's waits longer.
  settings.gathered_ticks = 400;
  settings.gathered_bytes = size_t{8} << 20;
  settings.read_back_bytes = uint64_t{1} << 20;
  return settings;
}

result<member_node> spawn_member(caf::actor_system& system,
                                 const member_options& options) {
  std::mt19937_64 random{options.seed};
  auto address = parse_address(options.settings.address);
  auto log = address ? open_log(options, random) : address.error();
  if (!log)
    return log.error();
  replica_options replica;
  replica.number = options.instance + 1;
  replica.address = *address;
  replica.process = random();
  replica.is_master = false;
  replica.software = actors_software;
  replica.link = options.link;
  replica.scatter_seed = random();
  replica.on_failure = options.on_failure;
  if (auto bad = check_replica(replica, **log))
    return fail(errc::store_foreign,
                options.disk->path() + " is another member's");
  Join join;
  join.set_number(replica.number);
  join.set_address(options.settings.address);
  join.set_uid(to_string((*log)->machine().self()));
  member_node node;
  node.keeper = system.spawn(
    keeper,
    keeper_options{options.settings, options.layout, join, options.schema,
                   std::make_shared<log_storage>(options.disk, log_name),
                   options.worker, options.wall, options.on_failure});
  // It must not send to a keeper that does not know it yet.
  node.log = system.spawn<caf::lazy_init>(log_replica, std::move(replica),
                                          std::move(*log),
                                          log_owner_actor{node.keeper});
  node.gateway = system.spawn(gateway, gateway_of(node));
  auto peers = split_words(join_words(options.layout, ","), ",");
  node.caller = spawn_caller(
    system,
    {.addresses = {peers.begin(), peers.end()},
     .link = spawn_shortcut(system, options.link, *address, node.gateway),
     .id_prefix = std::to_string(random()) + '.',
     .scatter_seed = random()});
  caf::anon_send(node.keeper, keeper_companions{node.log, node.caller});
  caf::anon_send(node.log, caf::flush_atom::value);
  return node;
}

} // namespace agora::shards
