// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/node_layout.hpp"
#include "runtime/isolation/cni_config.hpp"

#include <filesystem>

namespace agora::network {

struct agent_network_settings {
  std::filesystem::path work_dir;
  cni_settings cni = {};
  /// Why the agent cannot join whatever is installed; empty if it can.
  std::string obstacle = {};
  /// These four are as in isolation_settings.
  std::string address = {};
  uint32_t mtu = 0;
  std::vector<std::string> users = {};
  std::vector<uint16_t> master_ports = {};

  std::filesystem::path key_file() const {
    return work_dir / "network" / "wireguard.key";
  }

  std::filesystem::path view_file() const {
    return work_dir / "network" / "view";
  }
};

/// It is repeated, so that the agent joins once an obstacle is gone. May block.
/// @param route The result of overlapping_route for the network's range.
/// @param known The last result. An address, once found, stays.
machine_facts survey_machine(const agent_network_settings& own,
                             const cluster::NetworkSettings& settings,
                             const std::string& route, machine_facts known);

/// May block.
std::vector<std::string>
mesos_name_servers(const cluster::NetworkSettings& settings);

} // namespace agora::network
