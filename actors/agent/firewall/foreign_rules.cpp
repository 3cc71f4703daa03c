// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/foreign_rules.hpp"

#include <algorithm>

namespace agora::firewall {

namespace {

using action = foreign_rule::action;

/// The kernel allows no more, and no loops.
constexpr int jumps_limit = 16;

const foreign_chain& target_of(const foreign_table& table,
                               const foreign_rule& rule, int depth) {
  static const foreign_chain empty;
  auto found = table.chains.find(rule.target);
  return found != table.chains.end() && depth < jumps_limit ? found->second
                                                            : empty;
}

// NOLINTNEXTLINE(misc-no-recursion): at most jumps_limit deep.
std::optional<size_t> first_refusal(const foreign_table& table,
                                    const foreign_chain& chain, int depth) {
  for (size_t i = 0; i < chain.rules.size(); ++i) {
    const auto& rule = chain.rules[i];
    // ufw sorts packets in chains that return some, and drop the others.
    if (depth > 0 && rule.verdict == action::back)
      return std::nullopt;
    if (rule.is_unconditional()
        && (rule.verdict == action::refuse
            || first_refusal(table, target_of(table, rule, depth), depth + 1)))
      return i;
  }
  return std::nullopt;
}

bool may_apply(const foreign_rule& rule, const std::string& link,
               transport_port port) {
  auto has_link = [&](const std::string& name) {
    return name.ends_with('+') || name.ends_with('*')
             ? link.starts_with(name.substr(0, name.size() - 1))
             : link == name;
  };
  auto has_port = [&](std::pair<uint32_t, uint32_t> range) {
    return port.number >= range.first && port.number <= range.second;
  };
  const std::string protocol = port.is_udp ? "udp" : "tcp";
  return !rule.is_narrow
         && (rule.protocols.empty()
             || std::ranges::count(rule.protocols, protocol) > 0)
         && (rule.ports.empty() || std::ranges::any_of(rule.ports, has_port))
         && (rule.links.empty() || std::ranges::any_of(rule.links, has_link));
}

/// `accept`, `refuse`, or `back` if the chain does not decide.
// NOLINTNEXTLINE(misc-no-recursion): at most jumps_limit deep.
action decide(const foreign_table& table, const foreign_chain& chain,
              const std::string& link, transport_port port, int depth) {
  for (const auto& rule : chain.rules) {
    if (rule.verdict == action::none || !may_apply(rule, link, port))
      continue;
    auto outcome
      = rule.target.empty()
          ? rule.verdict
          : decide(table, target_of(table, rule, depth), link, port, depth + 1);
    auto goes_on = outcome == action::refuse
                     ? rule.is_unsure
                     : outcome == action::back && rule.verdict == action::jump;
    if (!goes_on)
      return outcome;
  }
  return action::back;
}

} // namespace

std::optional<size_t> closing_point(const foreign_table& table,
                                    const foreign_chain& chain) {
  auto found = first_refusal(table, chain, 0);
  return found || !chain.drops_by_policy ? found : chain.rules.size();
}

bool admits_stranger(const foreign_table& table,
                     const network::link_address& at, transport_port port) {
  if (!(network::is_ipv6(at.address) ? table.has_ipv6 : table.has_ipv4))
    return true;
  return std::ranges::all_of(table.chains, [&](const auto& entry) {
    const auto& chain = entry.second;
    if (chain.hook != "input")
      return true;
    auto outcome = decide(table, chain, at.link, port, 0);
    return outcome == action::accept
           || (outcome == action::back && !chain.drops_by_policy);
  });
}

bool admits_stranger(const std::vector<foreign_table>& tables,
                     const network::link_address& at, transport_port port) {
  return std::ranges::all_of(tables, [&](const foreign_table& table) {
    return admits_stranger(table, at, port);
  });
}

} // namespace agora::firewall
