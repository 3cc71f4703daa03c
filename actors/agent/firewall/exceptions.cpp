// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/exceptions.hpp"

#include "actors/agent/firewall/machine_table.hpp"
#include "runtime/base/words.hpp"
#include "runtime/network/address_plan.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::firewall {

namespace {

/// Conditions in both spellings.
struct match {
  std::string iptables;
  std::string nft;

  match operator+(const match& other) const {
    return {iptables + " " + other.iptables, nft + " " + other.nft};
  }
};

match from(const std::string& range) {
  return {"-s " + range, "ip saddr " + range};
}

match to(const std::string& range) {
  return {"-d " + range, "ip daddr " + range};
}

/// @param list As "53,100-200".
match to_ports(const std::string& protocol, const std::string& list) {
  auto with_colons = list;
  std::ranges::replace(with_colons, '-', ':');
  return {fmt::format("-p {} -m multiport --dports {}", protocol, with_colons),
          fmt::format("{} dport {{ {} }}", protocol, list)};
}

/// multiport takes 15 numbers.
std::string agora_ports(const ranges& ports) {
  constexpr size_t ranges_limit = 7;
  std::vector<std::string> list{"53"};
  for (const auto& one : ports.intervals())
    if (list.size() <= ranges_limit && one.first > 53)
      list.push_back(one.first == one.last
                       ? std::to_string(one.first)
                       : fmt::format("{}-{}", one.first, one.last));
  return join_words(list, ",");
}

class exception_list {
public:
  explicit exception_list(const rule_settings& settings) : settings_(settings) {
    // nop
  }

  void add_network(const network::RuleState::Network& network) {
    add("forward", from(network.own()));
    add("forward", to(network.own()));
    auto inside = from(network.range()) + to(network.own());
    auto resolver = std::to_string(resolver_port);
    add("input", inside + match{"-p icmp", "ip protocol icmp"});
    add("input", inside + to_ports("tcp", resolver));
    add("input",
        inside
          + to_ports("udp", fmt::format("{},{}", resolver, network.port())));
    add_own_machine(from(network.own()));
    // A firewall that admits other machines by their link does not know this.
    if (const auto& device = network.wireguard_device(); !device.empty())
      add_own_machine({"-i " + device, "iifname " + device});
  }

  void add_bridge(bool needs_resolver) {
    const match in{fmt::format("-i {}", bridge_device),
                   fmt::format("iifname {}", bridge_device)};
    const match out{fmt::format("-o {} -m conntrack --ctstate", bridge_device),
                    fmt::format("oifname {} ct", bridge_device)};
    add("forward", in);
    add("forward",
        out + match{"RELATED,ESTABLISHED", "state related,established"});
    // Agora never opens the operator's firewall to strangers.
    if (has_ipv4() && !settings_.exposes_tasks())
      add("forward",
          out
            + match{"DNAT --ctorigdst " + settings_.address,
                    "status dnat ct original ip daddr " + settings_.address});
    if (needs_resolver)
      for (const auto* protocol : {"tcp", "udp"})
        add("input", in + to_ports(protocol, std::to_string(resolver_port)));
    add_own_machine(in);
  }

  std::vector<exception> all;

private:
  bool has_ipv4() const {
    return network::parse_ipv4(settings_.address).has_value();
  }

  void add(const char* hook, const match& what) {
    all.push_back({hook, what.iptables, what.nft});
  }

  /// Other machines take a task for its machine, and admit it. Without this, a
  /// service would fail just for the clients on its own machine.
  void add_own_machine(const match& tasks) {
    if (settings_.scope != port_scope::open && has_ipv4())
      for (const auto* protocol : {"tcp", "udp"})
        add("input", tasks + to(settings_.address)
                       + to_ports(protocol, agora_ports(settings_.ports)));
  }

  const rule_settings& settings_;
};

std::string deletion(const foreign_table& table, const std::string& chain,
                     const foreign_rule& rule) {
  return table.name.empty() ? "iptables -w -D " + rule.handle
                            : fmt::format("nft delete rule {} {} handle {}",
                                          table.name, chain, rule.handle);
}

std::string insertion(const foreign_table& table, const std::string& chain,
                      size_t index, const exception& rule,
                      const std::string& comment) {
  if (table.name.empty())
    return fmt::format(
      "iptables -w -I {} {} {} -m comment --comment {} -j ACCEPT", chain,
      index + 1, rule.iptables, comment);
  const auto& rules = table.chains.at(chain).rules;
  auto is_last = index == rules.size();
  return fmt::format("nft {} rule {} {} {} {} accept comment \"{}\"",
                     is_last ? "add" : "insert", table.name, chain,
                     is_last ? "" : "position " + rules[index].handle, rule.nft,
                     comment);
}

} // namespace

std::vector<exception> wanted_exceptions(const rule_settings& settings,
                                         const network::RuleState& state) {
  exception_list list{settings};
  if (state.has_network())
    list.add_network(state.network());
  auto has_bridge = false;
  auto needs_resolver = false;
  for (const auto& [owner, guest] : state.guests()) {
    has_bridge |= guest.is_on_bridge();
    needs_resolver |= guest.needs_resolver();
  }
  if (has_bridge)
    list.add_bridge(needs_resolver);
  return list.all;
}

std::vector<exception>
opened_port_exceptions(const network::RuleState& state,
                       const std::vector<foreign_table>& tables,
                       const network::link_address& at) {
  std::vector<exception> all;
  for (const auto& [owner, guest] : state.guests())
    for (const auto& one : guest.mappings()) {
      const transport_port port{static_cast<uint16_t>(one.host_port()),
                                one.is_udp()};
      if (!guest.is_on_bridge() || state.assigned().contains(port.number)
          || !admits_stranger(tables, at, port))
        continue;
      const auto* protocol = port.is_udp ? "udp" : "tcp";
      all.push_back(
        {"forward",
         fmt::format("-o {} -p {} -m conntrack --ctstate DNAT --ctorigdst {} "
                     "--ctorigdstport {}",
                     bridge_device, protocol, at.address, port.number),
         fmt::format("oifname {} meta l4proto {} ct status dnat ct original ip "
                     "daddr {} ct original proto-dst {}",
                     bridge_device, protocol, at.address, port.number)});
    }
  return all;
}

std::vector<std::string> plan_exceptions(const foreign_table& table,
                                         const std::vector<exception>& wanted,
                                         const std::string& agent,
                                         const std::string& subnet) {
  auto prefix = fmt::format("{}-{}-", exception_mark, agent);
  auto is_own = [&](const foreign_rule& rule) {
    return rule.comment.starts_with(prefix)
           || (rule.comment == exception_mark && !subnet.empty()
               && rule.handle.find(' ' + subnet) != std::string::npos);
  };
  std::vector<std::string> commands;
  for (const auto& [name, chain] : table.chains) {
    if (chain.hook.empty() || !table.has_ipv4)
      continue;
    auto point = closing_point(table, chain);
    std::map<std::string, const exception*> missing;
    for (const auto& one : wanted)
      if (one.hook == chain.hook)
        missing[prefix + short_hash(one.iptables)] = &one;
    // iptables deletes the first rule that matches, so these go first.
    auto index = point.value_or(chain.rules.size());
    auto left = index;
    for (size_t i = 0; i < chain.rules.size(); ++i)
      if (const auto& rule = chain.rules[i];
          is_own(rule) && (i >= index || missing.erase(rule.comment) == 0)) {
        commands.push_back(deletion(table, name, rule));
        left -= i < index ? 1 : 0;
      }
    for (const auto& [comment, one] : missing)
      if (point)
        commands.push_back(insertion(
          table, name, table.name.empty() ? left : index, *one, comment));
  }
  return commands;
}

std::vector<std::string> plan_removal(const foreign_table& table) {
  std::vector<std::string> commands;
  for (const auto& [name, chain] : table.chains)
    for (const auto& rule : chain.rules)
      if (table.has_ipv4 && rule.comment.starts_with(exception_mark))
        commands.push_back(deletion(table, name, rule));
  return commands;
}

} // namespace agora::firewall
