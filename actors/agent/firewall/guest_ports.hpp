// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_keeper.hpp"
#include "runtime/isolation/cni_attachments.hpp"

namespace agora::firewall {

/// The rules of one network namespace on the bridge or the cluster network.
class guest_ports {
public:
  /// Takes the mappings out of `wanted`, unless CNI's plugins must make them.
  guest_ports(rule_keeper& rules, v1::NetworkInfo& wanted);

  /// Whether the agent makes the rules.
  bool is_own() const {
    return is_own_;
  }

  /// Returns once the rules are in force. `release_guest` is due either way.
  /// @param guest Says what it needs besides its ports.
  status add(const std::filesystem::path& group, const std::string& key,
             const network_attachment& place,
             network::RuleState::Guest guest = {}) const;

private:
  rule_keeper& rules_;
  bool is_own_;
  google::protobuf::RepeatedPtrField<v1::NetworkInfo::PortMapping> mappings_;
};

/// Lets the tunnel take what a named network's task sends to other machines, if
/// that network masquerades. Another would lose its tasks' addresses there.
status group_masqueraded_link(const cni_network& network,
                              const network_attachment& place);

/// Withdraws the group's rules, if it has any, before its address is given
/// back.
void release_guest(rule_keeper& rules, const std::filesystem::path& group);

} // namespace agora::firewall
