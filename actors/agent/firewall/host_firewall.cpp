// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/host_firewall.hpp"

#include "actors/agent/firewall/exceptions.hpp"
#include "actors/agent/firewall/listener_guard.hpp"
#include "actors/agent/firewall/machine_table.hpp"
#include "actors/agent/firewall/rule_listings.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/process/unique_fd.hpp"

#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/socket.h>

namespace agora::firewall {

namespace {

json_value list_with_nft(const std::string& what) {
  auto text
    = network::run_program(split_words("nft --json --terse list " + what));
  auto parsed = text ? parse_json(*text) : text.error();
  return parsed ? std::move(*parsed) : json_value{};
}

} // namespace

host_rules read_host_rules() {
  host_rules found;
  // iptables refuses its table once nft has added to it, and vice versa.
  std::set<std::string> listed;
  for (auto is_ipv6 : {false, true})
    if (auto text = network::run_program(
          {is_ipv6 ? "ip6tables" : "iptables", "-w", "-S"});
        text && text->starts_with('-')) {
      found.foreign.push_back(parse_iptables(*text, is_ipv6));
      listed.insert(is_ipv6 ? "ip6 filter" : "ip filter");
    }
  if (auto text = network::run_program({"iptables", "-w", "-t", "nat", "-S"}))
    found.forwarded = forwarded_ports(*text);
  auto chains = list_with_nft("chains");
  std::set<std::string> tables;
  for (const auto& item : chains["nftables"].items()) {
    const auto& chain = item["chain"];
    const auto& family = chain["family"].text();
    const auto& name = chain["name"].text();
    const auto& hook = chain["hook"].text();
    auto table = family + " " + chain["table"].text();
    if (is_own_table(chain["table"].text()))
      found.own[table].insert(name);
    else if ((family == "inet" || family.starts_with("ip"))
             && chain["type"].text() == "filter"
             && (hook == "input" || hook == "forward")
             && !(listed.contains(table)
                  && (name == "INPUT" || name == "FORWARD")))
      tables.insert(table);
  }
  for (const auto& table : tables) {
    auto& parsed = found.foreign.emplace_back(
      parse_nftables(list_with_nft("table " + table)));
    if (listed.contains(table))
      for (const auto* name : {"INPUT", "FORWARD"})
        parsed.chains.erase(name);
  }
  return found;
}

doctor::Firewall::Kind kind_of(const foreign_table& table) {
  using doctor::Firewall;
  if (table.chains.contains("ufw-user-input")
      || table.chains.contains("ufw6-user-input"))
    return Firewall::UFW;
  if (table.name.empty())
    return Firewall::IPTABLES;
  return table.name.ends_with(" firewalld") ? Firewall::FIREWALLD
                                            : Firewall::NFTABLES;
}

doctor::Firewall::Kind closer_of(const host_rules& rules,
                                 const std::string& hook) {
  for (const auto& table : rules.foreign)
    for (const auto& [name, chain] : table.chains)
      if (table.has_ipv4 && chain.hook == hook && closing_point(table, chain))
        return kind_of(table);
  return doctor::Firewall::NONE;
}

std::optional<uint32_t> rules_generation() {
  struct message {
    nlmsghdr header;
    nfgenmsg body;
    nlattr attribute;
    uint32_t generation;
  } one{};
  one.header.nlmsg_len = NLMSG_LENGTH(sizeof one.body);
  one.header.nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN;
  one.header.nlmsg_flags = NLM_F_REQUEST;
  // Closing such a socket can wait for the kernel, so a thread keeps its own.
  thread_local const unique_fd kernel{
    ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_NETFILTER)};
  if (!kernel || ::send(kernel.get(), &one, one.header.nlmsg_len, 0) < 0
      || ::recv(kernel.get(), &one, sizeof one, MSG_DONTWAIT) != sizeof one
      || one.header.nlmsg_type == NLMSG_ERROR
      || one.attribute.nla_type != NFTA_GEN_ID)
    return std::nullopt;
  return ntohl(one.generation);
}

std::vector<std::string> remove_own_rules() {
  remove_listener_guards();
  std::vector<std::string> commands;
  for (const auto& table : read_host_rules().foreign)
    std::ranges::copy(plan_removal(table), std::back_inserter(commands));
  for (const auto& line : network::output_lines("nft list tables"))
    if (is_own_table(line.substr(line.rfind(' ') + 1)))
      commands.push_back("nft delete " + line);
  std::vector<std::string> failures;
  for (const auto& command : commands)
    if (auto err = network::run_command(command))
      failures.push_back("`" + command + "` has failed: " + text_of(err));
  return failures;
}

} // namespace agora::firewall
