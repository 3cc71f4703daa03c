// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/member/member_server.hpp"

#include "actors/durable/member/http_front.hpp"
#include "actors/durable/member/member_node.hpp"
#include "actors/durable/worker/worker_process.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/contract/actor_members.hpp"
#include "runtime/messaging/tcp_gate.hpp"
#include "runtime/node/local_users.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/workers/owned_actor.hpp"
#include "storage/store/rocksdb_store.hpp"

#include <caf/scoped_actor.hpp>

#include <filesystem>
#include <random>

namespace agora::shards {

namespace {

using namespace std::chrono_literals;

constexpr uint32_t http_connections = 4'096;

/// Ends its parts from the last to the first.
struct running_member {
  std::vector<owned_actor> actors;
  keeper_actor keeper;
  caller_actor caller;
  std::vector<std::unique_ptr<http_server>> servers;
};

status add_server(running_member& member, const member_settings& settings,
                  uint16_t port, guard_ptr guard, http_server::handler handle) {
  http_server_options options;
  options.connections = http_connections;
  options.body_bytes = size_t{2} << 20;
  options.total_body_bytes = size_t{32} << 20;
  // The caller's own timeout comes first, and says more.
  options.reply_timeout = 40s;
  options.any_host = guard != nullptr;
  options.guard = std::move(guard);
  auto listener = tcp_listen(settings.listen_host, port);
  auto server = listener ? http_server::start(listener->socket.take(), options,
                                              std::move(handle))
                         : listener.error();
  if (!server)
    return server.error();
  member.servers.push_back(std::move(*server));
  return {};
}

result<member_options> open_member(const member_settings& settings,
                                   caf::actor_system& system,
                                   running_member& member) {
  auto process = std::make_shared<worker_process>();
  auto schema = process->start();
  if (!schema)
    return schema.error();
  rocksdb_settings database;
  database.kind = "actors";
  auto disk = open_rocksdb_store(settings.data, database);
  if (!disk)
    return disk.error();
  member_options options;
  options.settings = settings.shard;
  options.instance = settings.instance;
  options.layout = settings.layout;
  options.schema = std::move(*schema);
  options.disk = std::move(*disk);
  options.worker = spawn_worker(system, std::move(process));
  options.link = system.spawn(tcp_link, tcp_link_options{});
  std::random_device random;
  options.seed = (uint64_t{random()} << 32) | random();
  member.actors = {own_actor(options.worker), own_actor(options.link)};
  return options;
}

/// So that an upgrade fails no call.
void wind_down(caf::actor_system& system, const running_member& member) {
  auto report = [](const caf::error& why) {
    logfmt::warn("member ends early reason=\"{}\"", describe(why));
  };
  caf::scoped_actor self{system};
  self->request(member.keeper, 3s, hand_over{})
    .receive([](caf::ok_atom) {}, report);
  self->request(member.caller, 1s, await_idle{})
    .receive([](caf::ok_atom) {}, report);
}

result<running_node> start_member(const member_settings& settings,
                                  std::shared_ptr<store>& disk,
                                  caf::actor_system& system,
                                  node_control& control) {
  auto member = std::make_shared<running_member>();
  auto guard = make_member_guard(settings);
  if (auto bad = guard ? status{} : serve_only_users({}))
    return bad;
  auto listener = tcp_listen(settings.listen_host, settings.peer_port);
  auto options
    = listener ? open_member(settings, system, *member) : listener.error();
  if (!options)
    return options.error();
  disk = options->disk;
  options->on_failure = std::bind_front(&node_control::fail_node, &control);
  auto node = spawn_member(system, *options);
  if (!node)
    return node.error();
  member->keeper = node->keeper;
  member->caller = node->caller;
  member->actors.insert(member->actors.end(),
                        {own_actor(node->keeper), own_actor(node->log),
                         own_actor(node->caller), own_actor(node->gateway)});
  auto port = open_gate(system, node->gateway, std::move(*listener), guard);
  if (!port)
    return port.error();
  if (auto bad = add_server(*member, settings, settings.http_port, guard,
                            call_handler(options->schema, node->caller)))
    return bad;
  if (auto bad = add_server(*member, settings, settings.status_port, nullptr,
                            status_handler(system, node->keeper)))
    return bad;
  logfmt::info("member up shard={} address={}", settings.shard.shard,
               settings.shard.address);
  running_node running;
  running.shut_down = [&system, member, port = *port]() mutable {
    wind_down(system, *member);
    close_gate(system, port);
    member.reset();
  };
  return running;
}

} // namespace

int serve_member(const member_settings& settings) {
  // The admin tool runs its commands through that link.
  std::error_code ignored;
  std::filesystem::create_symlink(
    std::filesystem::read_symlink("/proc/self/exe", ignored),
    actor_members::program_link, ignored);
  node_settings node;
  node.program = "durable actors";
  node.connections = http_connections;
  node.shutdown_timeout = 10s;
  // Lives until every actor has ended.
  std::shared_ptr<store> disk;
  return run_node(node, [&](caf::actor_system& system, node_control& control) {
    return start_member(settings, disk, system, control);
  });
}

} // namespace agora::shards
