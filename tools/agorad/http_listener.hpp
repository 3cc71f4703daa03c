// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/api_server.hpp"
#include "tools/agorad/cluster_node.hpp"

#include <vector>

namespace agora {

inline constexpr uint16_t master_http_port = 5050;
inline constexpr uint16_t agent_http_port = 5051;

struct http_port_choice {
  uint16_t by_default = 0;
  /// Prefer the port of the last start to the default: executors know that one.
  bool keeps_port = false;
  /// Where masters listen. The default port is left to them.
  std::vector<node_address> masters;
};

/// Opens the port of a node's HTTP API. Call it with the node's data locked.
/// @returns errc::invalid_config; the error of tcp_listen, but only for an
/// address
///          that the user has asked for.
result<mesos::api_options> open_http_port(const cluster_node_settings& settings,
                                          const std::filesystem::path& work_dir,
                                          const http_port_choice& choice);

/// Declares --http-listen and --any-port-if-taken.
void add_http_options(command& cmd, cluster_node_settings& settings,
                      uint16_t default_port);

} // namespace agora
