// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/kernel_rules.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/network/machine_network.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <unistd.h>

namespace agora::firewall {

namespace {

using network::RuleState;

/// For what shows in no generation: iptables-legacy, and a problem's cause.
constexpr std::chrono::seconds blind_survey_interval{5};

doctor::Firewall::Problem make_problem(std::string text, std::string remedy) {
  doctor::Firewall::Problem problem;
  problem.set_text(std::move(text));
  problem.set_remedy(std::move(remedy));
  return problem;
}

bool names_source(const foreign_table& table, const std::string& range) {
  return std::ranges::any_of(table.chains, [&](const auto& entry) {
    return std::ranges::count(entry.second.rules, range, &foreign_rule::source)
           > 0;
  });
}

/// Without nft, the CNI plugins have made the guests' rules.
RuleState with_own_guests(RuleState state) {
  auto& guests = *state.mutable_guests();
  for (auto at = guests.begin(); at != guests.end();)
    at = at->second.has_address() ? std::next(at) : guests.erase(at);
  return state;
}

} // namespace

bool can_load_table(const rule_settings& settings) {
  RuleState sample;
  (*sample.mutable_guests())["sample"].set_address(1);
  auto plan = plan_table(settings, sample);
  return !plan.version.empty()
         && !network::run_command("nft --check -f -", plan.script);
}

void kernel_rules::load(const table_plan& plan, const RuleState& state,
                        bool was_removed) {
  outcome_.table = network::run_command("nft -f -", plan.script);
  // Whatever the next plan is, it must be loaded.
  if (outcome_.table && was_removed)
    version_ = "unknown";
  if (outcome_.table)
    return;
  version_ = plan.version;
  // A UDP client with a fixed port would keep its old translation, or none.
  auto before = std::exchange(udp_ports_, {});
  for (const auto& [owner, guest] : state.guests())
    for (const auto& one : guest.mappings())
      if (one.is_udp())
        udp_ports_.emplace(one.host_port(), guest.address());
  if (was_removed)
    before.clear();
  decltype(before) changed;
  std::ranges::set_symmetric_difference(before, udp_ports_,
                                        std::inserter(changed, changed.end()));
  // It fails if there is no such flow.
  for (auto [port, address] : changed)
    static_cast<void>(network::run_command("conntrack -D -p udp --dport "
                                           + std::to_string(port)));
}

void kernel_rules::add_exceptions(const foreign_table& table,
                                  const std::vector<exception>& wanted,
                                  const RuleState& state) {
  status failed;
  for (const auto& command :
       plan_exceptions(table, wanted, settings_.agent, state.network().own()))
    failed = failed ? failed : network::run_command(command);
  if (!failed)
    return;
  std::vector<std::string> ranges;
  if (state.has_network())
    ranges.push_back(state.network().range());
  if (std::ranges::any_of(state.guests(), [](const auto& entry) {
        return entry.second.is_on_bridge();
      }))
    ranges.push_back(settings_.bridge_subnet);
  // From version 2.2 on, firewalld can lock its table.
  auto is_firewalld = kind_of(table) == doctor::Firewall::FIREWALLD;
  for (const auto& range : ranges)
    if (!names_source(table, range))
      outcome_.problems.push_back(make_problem(
        fmt::format("its firewall stops the tasks in {}, and takes no "
                    "exception: {}",
                    range, text_of(failed)),
        is_firewalld
          ? fmt::format("Run `firewall-cmd --permanent --zone=trusted "
                        "--add-source={} && firewall-cmd --reload`.",
                        range)
          : "Allow forwarding from and to that range, and input from it."));
}

void kernel_rules::survey(const table_plan& plan, const RuleState& state) {
  generation_ = rules_generation();
  surveyed_ = std::chrono::steady_clock::now();
  outcome_.rules = read_host_rules();
  outcome_.problems.clear();
  auto& chains = outcome_.rules.own["inet agora_" + settings_.agent];
  if (!outcome_.table
      && !(plan.version.empty() ? chains.empty()
                                : chains.contains(plan.version))) {
    logfmt::warn("machine rules were removed or replaced; restoring them");
    ++outcome_.restorations;
    load(plan, state, true);
  }
  const auto& tables = outcome_.rules.foreign;
  auto wanted = exceptions_;
  if (closer_of(outcome_.rules, "input") != doctor::Firewall::NONE)
    for (const auto& at : network::link_addresses())
      if (network::is_public_address(at.address)
          && !network::is_ipv6(at.address))
        std::ranges::copy(opened_port_exceptions(state, tables, at),
                          std::back_inserter(wanted));
  for (const auto& table : tables)
    add_exceptions(table, wanted, state);
  if (const auto* forwarding = "/proc/sys/net/ipv4/ip_forward";
      !state.guests().empty() && read_small_file(forwarding).starts_with('0'))
    write_small_file(forwarding, "1");
}

void kernel_rules::run_resolver(const RuleState& state) {
  auto bridge = network::parse_subnet(settings_.bridge_subnet);
  lacks_resolver_
    = !resolver_ && bridge
      && std::ranges::any_of(state.guests(), [](const auto& entry) {
           return entry.second.needs_resolver();
         });
  if (!lacks_resolver_)
    return;
  // It fails while another agent of this machine serves the bridge.
  auto started = dns_resolver::start(
    network::ipv4_text(network::gateway_of(bridge->first)), resolver_port,
    [range = *bridge](const std::string& client, const std::string&) {
      return range.contains(network::parse_ipv4(client).value_or(0))
               ? dns_route{dns_route::kind::forward,
                           {},
                           network::host_name_servers()}
               : dns_route{};
    });
  if (started)
    resolver_ = std::move(*started);
  lacks_resolver_ = !resolver_;
}

void kernel_rules::list_sources(const std::set<std::string>& sources) {
  const auto& file = settings_.sources_file;
  if (std::exchange(listed_sources_, sources) == sources || file.empty())
    return;
  if (sources.empty()) {
    ::unlink(file.c_str());
  } else if (auto err = replace_file(
               file, join_words({sources.begin(), sources.end()}, "\n"))) {
    logfmt::warn("admitted sources not stored reason={}", text_of(err));
    listed_sources_.reset();
  } else {
    // Discovery has a user of its own.
    ::chmod(file.c_str(), 0644);
  }
}

/// Anybody's `nft flush ruleset` removes the table, and a reboot does.
void kernel_rules::guard_without_table(const RuleState& state) {
  std::set<std::string> sources;
  std::set<uint32_t> ports;
  if (settings_.scope == port_scope::cluster) {
    sources = admitted_sources(settings_, state, network::link_addresses());
    if (state.has_machines())
      for (const auto& [port, owner] : state.assigned())
        ports.insert(port);
  }
  list_sources(sources);
  auto err = listeners_.restrict_ports(ports, sources);
  if (!std::exchange(lacks_listener_guard_, static_cast<bool>(err)) && err)
    logfmt::warn("a flush of nftables would open tasks' ports reason={}",
                 text_of(err));
}

void kernel_rules::apply(const RuleState& state, bool surveys) {
  guard_without_table(state);
  auto plan = plan_table(settings_, with_own_guests(state));
  if (plan.version != version_)
    load(plan, state, false);
  else
    outcome_.table = {};
  run_resolver(state);
  auto wanted = wanted_exceptions(settings_, state);
  if (std::exchange(exceptions_, wanted) != wanted || surveys)
    survey(plan, state);
}

bool kernel_rules::is_outdated() const {
  if (rules_generation() != generation_)
    return true;
  return std::chrono::steady_clock::now() > surveyed_ + blind_survey_interval
         && (outcome_.table || !outcome_.problems.empty() || lacks_resolver_
             || !listed_sources_
             || !read_small_file("/proc/net/ip_tables_names").empty());
}

} // namespace agora::firewall
