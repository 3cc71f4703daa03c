// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/ranges.hpp"

#include <string>
#include <vector>

namespace agora::firewall {

inline constexpr const char* bridge_device = "agora0";

/// The group of the named networks' links whose tasks send under the machine's
/// address.
inline constexpr uint32_t masqueraded_link_group = 7053;

/// Port 53 of a gateway leads here. A name server of the host may hold port 53
/// of all addresses, and only root can take this one.
inline constexpr uint16_t resolver_port = 653;

/// 127.0.0.11, which configurations written for Docker name as their resolver.
inline constexpr uint32_t docker_resolver = 0x7f00000b;

/// Who reaches the ports that Agora assigns.
enum class port_scope : uint8_t {
  open,
  /// Anybody, but only at the agent's address.
  advertised,
  /// There, and only the cluster's machines. It also covers service ports and
  /// DNS.
  cluster,
};

struct rule_settings {
  /// Eight hexadecimal digits that tell the agents of one machine apart.
  std::string agent;
  std::string bridge_subnet;
  /// Where balancers connect; numeric.
  std::string address = {};
  port_scope scope = port_scope::open;
  /// Ranges of addresses that the scope does not restrict.
  std::vector<std::string> admitted = {};
  /// Those of Agora's nodes, balancers and tasks.
  ranges ports = {};
  /// The work directory of this machine's discovery, if it has one.
  std::string discovery_dir = {};
  /// Containers may reach a cloud's metadata service.
  bool allows_metadata = false;
  /// The path of the admitted_sources_file; empty for none.
  std::string sources_file = {};

  /// Tasks' ports are not for strangers, and yet strangers can come.
  bool exposes_tasks() const;
};

} // namespace agora::firewall
