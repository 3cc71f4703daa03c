// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/agent/port_scope.hpp"

#include "actors/agent/firewall/machine_table.hpp"
#include "runtime/contract/balancer_keys.hpp"
#include "runtime/network/machine_addresses.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <algorithm>
#include <unistd.h>

namespace agora {

namespace {

/// Whether `init` or `join` has left its record for this agent.
bool is_of_setup(const agent_options& options) {
  auto line = "\naddress = " + options.info.hostname() + "\n";
  for (const auto& data : {options.work_dir.parent_path(), {"/var/lib/agora"}})
    if (read_small_file(data / "machine").find(line) != std::string::npos)
      return true;
  return false;
}

/// Where balancers connect; empty if that is not known.
std::string guarded_address(const agent_options& options,
                            const isolation_settings& settings) {
  const auto& host = options.info.hostname();
  auto own = network::link_addresses();
  // Debian resolves a machine's own name to loopback. Behind NAT, the agent may
  // advertise an address that its machine lacks.
  auto candidates = network::addresses_of(host);
  std::ranges::stable_sort(candidates, {}, network::is_ipv6);
  for (const auto& address : candidates)
    if ((address == host || !is_loopback(address))
        && std::ranges::count(own, address, &network::link_address::address)
             > 0)
      return address;
  if (address_bits(settings.network_address) > 0)
    return settings.network_address;
  return is_loopback(host) ? "127.0.0.1" : "";
}

/// Only root can load rules. A cluster on loopback leaves the rules of a
/// private machine alone.
bool guards_by_default(const agent_options& options,
                       const std::string& address) {
  return ::geteuid() == 0 && !address.empty()
         && (!is_loopback(address) || is_of_setup(options)
             || std::ranges::any_of(network::link_addresses(),
                                    network::is_public_address,
                                    &network::link_address::address));
}

} // namespace

status choose_port_scope(const std::string& flag, const agent_options& options,
                         isolation_settings& settings) {
  using firewall::port_scope;
  auto& rules = settings.rules;
  rules.address = guarded_address(options, settings);
  if (flag == "cluster"
      || (flag.empty() && guards_by_default(options, rules.address)))
    rules.scope = port_scope::cluster;
  else if (flag == "advertised")
    rules.scope = port_scope::advertised;
  if (rules.scope != port_scope::open && rules.address.empty())
    return fail(errc::invalid_config,
                "task-ports: needs an IP address in --advertise");
  return {};
}

status check_port_rules(const isolation_settings& settings) {
  auto rules = settings.rules;
  if (rules.scope == firewall::port_scope::open || ::geteuid() != 0)
    return {};
  // Only the guard: an old nft may leave the bridge's rules to CNI's plugins.
  rules.agent = "00000000";
  // Ranges that are wrong have a message of their own.
  rules.admitted.clear();
  network::RuleState sample;
  (*sample.mutable_assigned())[1] = "sample";
  auto err = network::run_command("nft --check -f -",
                                  firewall::plan_table(rules, sample).script);
  if (!err)
    return {};
  // Unlike that of a wrong setting, this code lets systemd try again.
  return fail(errc::launch_failed,
              "cannot close tasks' ports to strangers: " + text_of(err)
                + "; install nftables, or set `task-ports = open`");
}

} // namespace agora
