// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_keeper.hpp"
#include "actors/agent/network/network_machine.hpp"
#include "runtime/process/unique_fd.hpp"

#include <filesystem>

namespace agora::network {

/// Carries plans out with nft, ip and wg. For one thread; its calls block.
class kernel_network {
public:
  kernel_network(std::filesystem::path key_file, firewall::rule_keeper& rules)
    : key_file_(std::move(key_file)), machine_rules_(rules) {
    // nop
  }

  /// An earlier process may have left the rules of this subnet.
  void inherit(const subnet& own);

  status apply(const kernel_plan& plan);

  /// Whether the last plan is still in force. It starts no process. After
  /// false, the next plan must be a whole one.
  bool is_intact();

private:
  status claim_machine(const node_layout& layout);
  status load_rules(std::string script);
  void remove();

  std::filesystem::path key_file_;
  firewall::rule_keeper& machine_rules_;
  std::optional<node_layout> layout_;
  /// Those to which the tunnel leads; unset if that is not known.
  std::optional<std::vector<peer_node>> peers_;
  /// Each change makes the table drop datagrams to one more address of
  /// loopback. If one can be sent there, the table was flushed or replaced by a
  /// saved copy.
  ipv4 sentinel_ = 0;
  bool was_flushed_ = false;
  unique_fd machine_lock_;
};

/// conntrack's filters for the flows of this agent's tasks that must leave an
/// instance when it stops being ready.
std::vector<std::string> movable_flows(const subnet& own);

/// The instances to which conntrack sends these flows.
std::set<ipv4> flow_targets(const std::string& filter);

/// Makes conntrack choose again for the flows to these instances.
void forget_flows(const std::string& filter, const std::set<ipv4>& instances);

/// Keeps the next task with this address out of its predecessor's connections.
void forget_connections(ipv4 task);

} // namespace agora::network
