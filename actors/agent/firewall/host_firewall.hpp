// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/foreign_rules.hpp"

#include "agora/doctor/reports.pb.h"

#include <set>

namespace agora::firewall {

/// What the kernel has.
struct host_rules {
  std::vector<foreign_table> foreign;
  /// The chains of Agora's tables, by names such as "inet agora_0a0b0c0d".
  std::map<std::string, std::set<std::string>> own;
  /// By Docker, and by CNI for named networks and older releases' tasks.
  std::set<transport_port> forwarded = {};
};

/// Lacks what the installed programs cannot list. Blocks.
host_rules read_host_rules();

doctor::Firewall::Kind kind_of(const foreign_table& table);

/// That of the first table which closes this hook.
doctor::Firewall::Kind closer_of(const host_rules& rules,
                                 const std::string& hook);

/// A number that each change of nftables raises; nothing if the kernel does not
/// tell it. It starts no process.
std::optional<uint32_t> rules_generation();

/// Removes the tables and rules of all agents. Blocks.
/// @returns what has failed.
std::vector<std::string> remove_own_rules();

} // namespace agora::firewall
