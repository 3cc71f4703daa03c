// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/exceptions.hpp"
#include "actors/agent/firewall/host_firewall.hpp"
#include "actors/agent/firewall/listener_guard.hpp"
#include "actors/agent/firewall/machine_table.hpp"
#include "runtime/dns/dns_resolver.hpp"

namespace agora::firewall {

/// What the kernel has, after a round.
struct rule_outcome {
  host_rules rules;
  /// Why Agora's own table is not in force.
  status table;
  std::vector<doctor::Firewall::Problem> problems;
  /// How often somebody else has removed or replaced that table.
  uint64_t restorations = 0;
};

/// Two generations of nftables between which only the cluster network's table
/// has changed. Aligned, so that an atomic one needs no libatomic.
struct alignas(uint64_t) own_generations {
  uint32_t first = 0;
  uint32_t last = 0;
};

/// Whether this machine can load the table of guests. Blocks.
bool can_load_table(const rule_settings& settings);

/// Carries a RuleState out with nft and iptables. Not thread-safe; its calls
/// block.
class kernel_rules {
public:
  explicit kernel_rules(rule_settings settings)
    : settings_(std::move(settings)) {
    // nop
  }

  /// @param surveys Reads the kernel's rules even if the state needs no change.
  void apply(const network::RuleState& state, bool surveys);

  /// These changes need no survey, which would start four programs a second
  /// while tasks come and go.
  void skip(own_generations own) {
    if (generation_ >= own.first && generation_ < own.last)
      generation_ = own.last;
  }

  /// Whether rules may have changed since the last survey. It starts no
  /// process.
  bool is_outdated() const;

  const rule_outcome& outcome() const {
    return outcome_;
  }

private:
  void load(const table_plan& plan, const network::RuleState& state,
            bool was_removed);
  void survey(const table_plan& plan, const network::RuleState& state);
  void add_exceptions(const foreign_table& table,
                      const std::vector<exception>& wanted,
                      const network::RuleState& state);
  void run_resolver(const network::RuleState& state);
  void guard_without_table(const network::RuleState& state);
  void list_sources(const std::set<std::string>& sources);

  const rule_settings settings_;
  rule_outcome outcome_;
  std::string version_;
  std::vector<exception> exceptions_;
  /// Mapped UDP ports, with their guests' addresses.
  std::set<std::pair<uint32_t, uint32_t>> udp_ports_;
  std::optional<uint32_t> generation_;
  std::chrono::steady_clock::time_point surveyed_;
  std::unique_ptr<dns_resolver> resolver_;
  bool lacks_resolver_ = false;
  listener_guard listeners_{settings_.agent};
  bool lacks_listener_guard_ = false;
  /// What the file of sources holds. Unset before it is written, and after a
  /// failure.
  std::optional<std::set<std::string>> listed_sources_;
};

} // namespace agora::firewall
