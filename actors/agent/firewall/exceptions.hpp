// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/foreign_rules.hpp"
#include "actors/agent/firewall/rule_settings.hpp"

#include "agora/network/agent.pb.h"

// No table can overrule another's refusal, so Agora puts rules of its own into
// the chains that would refuse its tasks' traffic. No I/O.

namespace agora::firewall {

/// The comment of each such rule begins with this.
inline constexpr std::string_view exception_mark = "agora-network";

/// A rule that accepts.
struct exception {
  std::string hook;
  /// Its conditions, for each of the two programs.
  std::string iptables;
  std::string nft;

  friend bool operator==(const exception&, const exception&) = default;
};

std::vector<exception> wanted_exceptions(const rule_settings& settings,
                                         const network::RuleState& state);

/// Those for the bridge's named host ports that the operator has opened as
/// input, as by `ufw allow 25565/tcp`. Their packets are forwarded instead.
/// @pre Some table closes input, so an open port is the operator's choice.
std::vector<exception>
opened_port_exceptions(const network::RuleState& state,
                       const std::vector<foreign_table>& tables,
                       const network::link_address& at);

/// The commands that put each of `wanted` just before the point at which its
/// chain refuses the rest, so that the operator's refusals of single things
/// still hold. They remove the agent's other rules.
/// @param subnet The agent's part of the cluster network, by which its rules of
///        older releases are known; may be empty.
std::vector<std::string> plan_exceptions(const foreign_table& table,
                                         const std::vector<exception>& wanted,
                                         const std::string& agent,
                                         const std::string& subnet);

/// The commands that remove the rules of all agents.
std::vector<std::string> plan_removal(const foreign_table& table);

} // namespace agora::firewall
