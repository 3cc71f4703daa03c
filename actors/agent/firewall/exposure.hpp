// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/host_firewall.hpp"
#include "actors/agent/firewall/rule_settings.hpp"

#include "agora/network/agent.pb.h"

namespace agora::firewall {

/// What listens on a machine.
struct machine_sockets {
  std::vector<network::link_address> addresses;
  std::vector<host_socket> servers;
  /// The user of its balancer, if it has one.
  std::optional<uint32_t> balancer;
};

/// What strangers can reach, and what they should but cannot. No I/O.
doctor::Firewall describe_exposure(const rule_settings& settings,
                                   const network::RuleState& state,
                                   const host_rules& rules,
                                   const machine_sockets& machine);

} // namespace agora::firewall
