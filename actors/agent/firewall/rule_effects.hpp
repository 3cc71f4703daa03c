// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/kernel_rules.hpp"

#include <filesystem>
#include <stop_token>

namespace agora::firewall {

/// After a flush, the rules return within this time.
inline constexpr std::chrono::seconds watch_interval{1};

/// The blocking calls of the rule keeper's jobs. Thread-safe.
class rule_effects {
public:
  virtual ~rule_effects() = default;

  /// Adds discovery's sockets to `state`, and stores and loads it.
  /// @param has_changed Whether it differs from the last one.
  /// @param surveys Reads the kernel's rules, and discovery's sockets.
  virtual rule_outcome apply(network::RuleState& state, bool has_changed,
                             bool surveys)
    = 0;

  /// Blocks until a survey is due, or `stop` is requested.
  /// @returns whether one is due.
  virtual bool watch(const std::stop_token& stop) = 0;

  virtual std::vector<std::string> resolve(const std::string& host) = 0;

  /// See rule_keeper::note_network_change.
  virtual void skip_generation(uint32_t /*before*/) {
  }
};

/// Those of this machine. It changes nothing yet.
/// @param file Where the state is stored.
std::shared_ptr<rule_effects> make_rule_effects(rule_settings settings,
                                                std::filesystem::path file);

} // namespace agora::firewall
