// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_settings.hpp"
#include "runtime/network/machine_addresses.hpp"

#include "agora/network/agent.pb.h"

#include <set>

// Agora's own table for the bridge, for mapped ports and for assigned ports.

namespace agora::firewall {

/// Whether Agora has made a table of this name, on any agent.
bool is_own_table(const std::string& name);

/// Eight hexadecimal digits that stay the same from release to release.
std::string short_hash(const std::string& text);

/// The addresses and ranges that the scope `cluster` admits, for the guards
/// that cannot see a packet's link.
/// @param own The machine's addresses.
std::set<std::string>
admitted_sources(const rule_settings& settings, const network::RuleState& state,
                 const std::vector<network::link_address>& own);

struct table_plan {
  /// One transaction for nft, which replaces or removes the table.
  std::string script;
  /// An empty chain that names the contents, so that a saved copy of the table
  /// is not taken for the current one. Empty if there is to be no table.
  std::string version;
};

table_plan plan_table(const rule_settings& settings,
                      const network::RuleState& state);

} // namespace agora::firewall
