// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/framework_key.hpp"
#include "tools/agorad/cluster_node.hpp"

#include <string>
#include <vector>

namespace agora {

/// What `agorad services` is told on its command line.
struct services_node_settings {
  cluster_node_settings common{{"127.0.0.1", 8080}};
  std::vector<node_address> masters{{"127.0.0.1", 7050}};
  /// Empty: the masters are not remembered.
  std::filesystem::path masters_file;
  std::string name{service::default_framework_name};
  bool any_port_if_taken = false;
  bool is_root = false;
  /// Empty: this program.
  std::filesystem::path tenant_program;
  /// Empty: any.
  std::string service_ports;
  std::string default_network;
  std::chrono::milliseconds drain_timeout = service::default_drain_timeout;
};

void add_services_options(command& cmd, services_node_settings& settings);

/// Runs a scheduler of the service framework and its HTTP API until it is told
/// to end; its apps keep running. Returns the exit code.
int run_services_node(services_node_settings settings);

} // namespace agora
