// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/dns/dns_output.hpp"
#include "actors/discovery/etcd/etcd_output.hpp"
#include "tools/agorad/cluster_node.hpp"

#include <string>
#include <vector>

namespace agora {

/// What `agorad discovery` is told on its command line.
struct discovery_node_settings {
  cluster_node_settings common{{"127.0.0.1", 0}};
  /// For each framework, the URLs of its schedulers with commas between them,
  /// or "auto".
  std::vector<std::string> services{"http://127.0.0.1:8080"};
  /// Of a secure cluster: they check the tokens of this process's clients.
  std::vector<node_address> masters;
  std::string name;
  std::string groups;
  bool route_by_id = false;

  std::optional<node_address> http_listen;
  bool keep_proxies = false;
  /// Networks with commas between them.
  std::string trusted_proxies;

  bool haproxy = false;
  std::string haproxy_program = "haproxy";
  std::filesystem::path haproxy_socket;
  std::filesystem::path haproxy_config;
  std::optional<node_address> https_listen;
  std::filesystem::path certificates;
  std::string service_host;
  bool ipv6 = false;
  /// Unset: true, for the proxies whose settings are Agora's.
  std::optional<bool> strict_forwarding;
  bool loopback_ports = false;
  uint32_t access_log_mib = 64;

  bool nginx = false;
  std::string nginx_program = "nginx";
  std::filesystem::path nginx_socket;
  std::optional<node_address> nginx_listen;

  /// URLs with commas between them.
  std::string etcd;
  std::string etcd_prefix = discovery::etcd_options{}.prefix;
  std::chrono::milliseconds etcd_drain_delay
    = discovery::etcd_options{}.drain_delay;

  std::optional<node_address> dns_listen;
  discovery::dns_options dns;

  bool uses_haproxy() const {
    return haproxy || !haproxy_socket.empty();
  }
};

void add_discovery_options(command& cmd, discovery_node_settings& settings);

/// Runs discovery until it is told to end, and then stops the proxies that it
/// supervises, unless it is to keep them. Returns the exit code.
int run_discovery_node(discovery_node_settings settings);

} // namespace agora
