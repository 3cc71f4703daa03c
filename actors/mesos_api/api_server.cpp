// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/api_server.hpp"

#include "actors/mesos_api/agent/agent_api.hpp"
#include "actors/mesos_api/master/leader_announcer.hpp"
#include "actors/mesos_api/master/master_api.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/security/access_guard.hpp"
#include "runtime/validation/mesos_rules.hpp"

#include <arpa/inet.h>

#include <netdb.h>

namespace agora::mesos {

namespace {

/// They end in reverse order: the server wakes workers that wait for a client.
struct running_api {
  std::shared_ptr<void> extension;
  std::unique_ptr<leader_announcer> announcer;
  std::unique_ptr<node_api> api;
  router routes;
  std::unique_ptr<http_server> server;
};

result<api_server> start_api(api_options& options,
                             const std::shared_ptr<running_api>& running) {
  running->api->add_routes(running->routes);
  http_server_options limits;
  limits.connections = options.connections;
  // A reconciliation of 100,000 tasks comes at once.
  limits.stream_bytes = size_t{64} << 20;
  limits.streamed_type = recordio_type;
  // Balancers pass the cluster's name on. TLS defeats DNS rebinding by itself.
  limits.any_host
    = options.is_public
      || (options.guard && !options.guard->options().allows_plaintext);
  limits.guard = options.guard;
  limits.login_prefix = options.extend ? "/agora/sso/" : "";
  limits.upload_prefix = options.extend ? uploads::route : "";
  limits.push_prefix = options.extend ? uploads::git_route : "";
  limits.upload_bytes = uploads::bytes_limit;
  limits.stranger_requests = options.extend ? 1'000 : 0;
  limits.reword_error = options.reword_error;
  limits.host_names = {options.address.host};
  // Clients take the end of their connection for calls as the loss of the
  // master.
  limits.idle_timeout = std::chrono::hours{24};
  auto server
    = http_server::start(options.listener.socket.take(), limits,
                         std::bind_front(&router::dispatch, &running->routes));
  if (!server)
    return std::move(server.error());
  running->server = std::move(*server);
  return api_server{running};
}

node_facts facts_of(const api_options& options) {
  return {options.address, options.software, options.flags,
          options.operator_metrics};
}

} // namespace

result<api_server> serve_master(api_options options, caf::actor_system& system,
                                const master_actor& master,
                                const log_replica_actor& log,
                                v1::MasterInfo info) {
  master_handles node{&system, master, log};
  auto running = std::make_shared<running_api>();
  if (options.zookeeper)
    running->announcer
      = std::make_unique<leader_announcer>(node, options.zookeeper, info);
  node.announcer = running->announcer.get();
  if (options.extend)
    running->extension = options.extend(running->routes, node);
  running->api
    = std::make_unique<master_api>(facts_of(options), node, std::move(info));
  return start_api(options, running);
}

result<api_server> serve_agent(api_options options, caf::actor_system& system,
                               const agent_actor& agent,
                               const std::filesystem::path& work_dir) {
  auto running = std::make_shared<running_api>();
  running->api
    = std::make_unique<agent_api>(facts_of(options), system, agent, work_dir);
  return start_api(options, running);
}

std::string numeric_address(const std::string& host) {
  for (auto family : {AF_INET, AF_INET6}) {
    addrinfo hints{};
    hints.ai_family = family;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0)
      continue;
    std::array<char, NI_MAXHOST> text{};
    ::getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(),
                  nullptr, 0, NI_NUMERICHOST);
    ::freeaddrinfo(found);
    return text.data();
  }
  return host;
}

v1::MasterInfo make_master_info(const node_address& address) {
  using capability = v1::MasterInfo::Capability;
  auto ip = numeric_address(address.host);
  in_addr packed{};
  ::inet_pton(AF_INET, ip.c_str(), &packed);
  v1::MasterInfo info;
  info.set_ip(packed.s_addr);
  info.set_port(address.port);
  info.set_pid("master@" + to_string(node_address{ip, address.port}));
  info.set_hostname(address.host);
  info.set_version(mesos_version);
  info.mutable_address()->set_hostname(address.host);
  info.mutable_address()->set_ip(ip);
  info.mutable_address()->set_port(address.port);
  for (auto type : {capability::AGENT_UPDATE, capability::AGENT_DRAINING,
                    capability::QUOTA_V2})
    info.add_capabilities()->set_type(type);
  return info;
}

} // namespace agora::mesos
