// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_settings.hpp"

#include "agora/network/agent.pb.h"

// Agora's own table for the bridge, for mapped ports and for assigned ports.

namespace agora::firewall {

/// Whether Agora has made a table of this name, on any agent.
bool is_own_table(const std::string& name);

/// Eight hexadecimal digits that stay the same from release to release.
std::string short_hash(const std::string& text);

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
