// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/rule_listings.hpp"

#include "runtime/base/words.hpp"

#include <algorithm>
#include <cstdlib>

namespace agora::firewall {

namespace {

using verdict = foreign_rule::action;
using word_list = std::vector<std::string>;

void add_destination(foreign_rule& rule, const std::string& range) {
  auto is_public = network::is_public_address(range.substr(0, range.find('/')));
  (is_public ? rule.is_unsure : rule.is_narrow) = true;
}

// -- iptables -----------------------------------------------------------------

/// A quoted text, such as a comment, is one word.
word_list iptables_words(const std::string& line) {
  word_list words(1);
  auto is_quoted = false;
  for (size_t i = 0; i < line.size(); ++i)
    if (line[i] == '"')
      is_quoted = !is_quoted;
    else if (line[i] == ' ' && !is_quoted)
      words.emplace_back();
    else
      words.back() += line[line[i] == '\\' ? ++i : i];
  return words;
}

void add_iptables_match(foreign_rule& rule, const std::string& option,
                        const std::string& value) {
  if (option == "-p") {
    rule.protocols = {value};
  } else if (option == "-i") {
    rule.links = {value};
  } else if (option == "-d") {
    add_destination(rule, value);
  } else if (option == "--dport" || option == "--dports") {
    for (const auto& range : split_words(value, ","))
      rule.ports.emplace_back(
        std::strtoul(range.c_str(), nullptr, 10),
        std::strtoul(&range[range.find(':') + 1], nullptr, 10));
  } else if (option == "--ctstate" || option == "--state") {
    auto has_new = std::ranges::count(split_words(value, ","), "NEW") > 0;
    rule.is_narrow |= !has_new;
  } else if (option == "-s" || option == "--sport") {
    rule.is_narrow = true;
  } else if (option == "--comment") {
    rule.comment = value;
  } else if (option != "-m") {
    rule.is_unsure = true;
  }
}

foreign_rule iptables_rule(const foreign_table& table, const word_list& words) {
  static const std::map<std::string, verdict> targets{
    {"ACCEPT", verdict::accept},
    {"DROP", verdict::refuse},
    {"REJECT", verdict::refuse},
    {"RETURN", verdict::back}};
  foreign_rule rule;
  for (size_t i = 2; i + 1 < words.size(); ++i) {
    const auto& option = words[i];
    const auto& value = words[i + 1];
    if (option == "-j" || option == "-g") {
      if (targets.contains(value))
        rule.verdict = targets.at(value);
      if (table.chains.contains(value)) {
        rule.verdict = option == "-j" ? verdict::jump : verdict::go;
        rule.target = value;
      }
      break;
    }
    if (words[i - 1] == "!")
      rule.is_unsure = true;
    else if (option.starts_with('-'))
      add_iptables_match(rule, option, value);
  }
  return rule;
}

// -- nftables -----------------------------------------------------------------

json_array values_in(const json_value& right) {
  if (right.is<json_array>())
    return right.items();
  return right["set"].is_null() ? json_array(1, right) : right["set"].items();
}

word_list names_in(const json_value& right) {
  word_list names;
  for (const auto& one : values_in(right))
    names.push_back(one.text());
  return names;
}

std::string range_in(const json_value& right) {
  const auto& prefix = right["prefix"];
  return prefix.is_null()
           ? right.text()
           : prefix["addr"].text() + "/" + to_json(prefix["len"]);
}

void add_nft_ports(foreign_rule& rule, const json_value& match) {
  if (auto kind = match["left"]["payload"]["protocol"].text(); kind != "th")
    rule.protocols = {kind};
  for (const auto& one : values_in(match["right"])) {
    auto ends = one["range"].items();
    ends.resize(2, one);
    rule.ports.emplace_back(ends[0].number(), ends[1].number());
  }
}

void add_nft_match(foreign_rule& rule, const json_value& match) {
  const auto& left = match["left"];
  const auto& right = match["right"];
  auto field = left["payload"]["field"].text() + left["meta"]["key"].text()
               + left["ct"]["key"].text();
  auto is_plain = match["op"].text() == "==" || match["op"].text() == "in";
  auto is_known = is_plain && !right.text().starts_with('@');
  if (is_plain && (field == "saddr" || field == "sport" || field == "status")) {
    rule.is_narrow = true;
    rule.source = field == "saddr" ? range_in(right) : rule.source;
  } else if (left["payload"]["protocol"].text().starts_with("icmp")) {
    rule.is_narrow = true;
  } else if (is_known && field == "state") {
    rule.is_narrow |= std::ranges::count(names_in(right), "new") == 0;
  } else if (is_known && field == "dport") {
    add_nft_ports(rule, match);
  } else if (is_known && field == "daddr" && right["set"].is_null()) {
    add_destination(rule, range_in(right));
  } else if (is_known && (field == "iif" || field == "iifname")) {
    rule.links = names_in(right);
  } else if (is_known
             && (field == "l4proto" || field == "protocol"
                 || field == "nexthdr")) {
    rule.protocols = names_in(right);
  } else {
    rule.is_unsure = true;
  }
}

foreign_rule nft_rule(const json_value& listed) {
  static const std::map<std::string, verdict> verdicts{
    {"accept", verdict::accept}, {"drop", verdict::refuse},
    {"reject", verdict::refuse}, {"return", verdict::back},
    {"jump", verdict::jump},     {"goto", verdict::go}};
  foreign_rule rule;
  rule.comment = listed["comment"].text();
  rule.handle = to_json(listed["handle"]);
  for (const auto& statement : listed["expr"].items())
    for (const auto& [kind, value] : statement.members())
      if (kind == "match") {
        add_nft_match(rule, value);
      } else if (verdicts.contains(kind)) {
        rule.verdict = verdicts.at(kind);
        rule.target = value["target"].text();
      } else if (kind != "counter" && kind != "log") {
        rule.is_unsure = true;
        // Only a map of connections' states is known to leave new ones alone.
        if (kind == "vmap" && value["key"]["ct"].is_null())
          rule.verdict = verdict::accept;
      }
  return rule;
}

} // namespace

foreign_table parse_iptables(const std::string& listing, bool is_ipv6) {
  foreign_table table{{}, !is_ipv6, is_ipv6};
  for (const auto& line : split_words(listing, "\n")) {
    auto words = iptables_words(line);
    if (words.size() < 2 || !words[0].starts_with('-'))
      continue;
    auto& chain = table.chains[words[1]];
    if (words[0] == "-P" && words[1] != "OUTPUT") {
      chain.hook = words[1] == "INPUT" ? "input" : "forward";
      chain.drops_by_policy = words.back() == "DROP";
    } else if (words[0] == "-A") {
      chain.rules.emplace_back(iptables_rule(table, words)).handle
        = line.substr(line.find(' ') + 1);
    }
  }
  return table;
}

std::set<transport_port> forwarded_ports(const std::string& listing) {
  std::set<transport_port> found;
  auto table = parse_iptables(listing);
  for (const auto& [name, chain] : table.chains)
    for (const auto& rule : chain.rules)
      if (!rule.is_narrow
          && std::ranges::count(iptables_words(rule.handle), "--to-destination")
               > 0)
        for (auto [first, last] : rule.ports)
          for (auto port = first; port <= std::min(last, 65'535U); ++port)
            found.insert({static_cast<uint16_t>(port),
                          rule.protocols == word_list{"udp"}});
  return found;
}

foreign_table parse_nftables(const json_value& listing) {
  foreign_table table;
  for (const auto& item : listing["nftables"].items())
    if (const auto& head = item["table"]; !head.is_null()) {
      const auto& family = head["family"].text();
      table
        = {family + " " + head["name"].text(), family != "ip6", family != "ip"};
    } else if (const auto& chain = item["chain"]; !chain.is_null()) {
      auto& made = table.chains[chain["name"].text()];
      if (const auto& hook = chain["hook"].text();
          chain["type"].text() == "filter"
          && (hook == "input" || hook == "forward"))
        made.hook = hook;
      made.drops_by_policy = chain["policy"].text() == "drop";
    } else if (const auto& rule = item["rule"]; !rule.is_null()) {
      table.chains[rule["chain"].text()].rules.push_back(nft_rule(rule));
    }
  return table;
}

} // namespace agora::firewall
