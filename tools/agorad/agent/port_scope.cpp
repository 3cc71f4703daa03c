// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/agent/port_scope.hpp"

#include "runtime/contract/balancer_keys.hpp"
#include "runtime/network/machine_addresses.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <algorithm>

namespace agora {

namespace {

/// Whether `init` or `join` has left its record for this agent. Their older
/// releases wrote no setting, and their clusters must not stay exposed.
bool is_of_setup(const agent_options& options) {
  auto line = "\naddress = " + options.info.hostname() + "\n";
  for (const auto& data : {options.work_dir.parent_path(), {"/var/lib/agora"}})
    if (read_small_file(data / "machine").find(line) != std::string::npos)
      return true;
  return false;
}

} // namespace

status choose_port_scope(const std::string& flag, const agent_options& options,
                         isolation_settings& settings) {
  using firewall::port_scope;
  auto& rules = settings.rules;
  // Behind NAT, the agent may advertise an address that its machine lacks.
  if (const auto& host = options.info.hostname();
      std::ranges::count(network::link_addresses(), host,
                         &network::link_address::address)
      > 0)
    rules.address = host;
  else if (address_bits(settings.network_address) > 0)
    rules.address = settings.network_address;
  if (flag == "cluster")
    rules.scope = port_scope::cluster;
  else if (flag == "advertised" || (flag.empty() && is_of_setup(options)))
    rules.scope = port_scope::advertised;
  if (rules.scope != port_scope::open && rules.address.empty())
    return fail(errc::invalid_config,
                "task-ports: needs an IP address in --advertise");
  return {};
}

} // namespace agora
