// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_keeper.hpp"
#include "actors/agent/network/kernel/route_watch.hpp"
#include "actors/agent/network/network_machine.hpp"
#include "runtime/process/unique_fd.hpp"

#include <filesystem>

namespace agora::network {

/// Carries plans out with nft, ip and wg. Not thread-safe; its calls block.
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
  status load_peers(const node_layout& layout,
                    const std::vector<peer_node>& peers);
  void remove();

  std::filesystem::path key_file_;
  firewall::rule_keeper& machine_rules_;
  std::optional<node_layout> layout_;
  /// Those to which the tunnel leads; unset if that is not known.
  std::optional<std::vector<peer_node>> peers_;
  route_watch routes_;
  /// Each change makes the table drop datagrams to one more address of
  /// loopback. If one can be sent there, the table was flushed or replaced by a
  /// saved copy.
  ipv4 sentinel_ = 0;
  bool was_flushed_ = false;
  unique_fd machine_lock_;
};

} // namespace agora::network
