// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/agent/port_scope.hpp"

#include "runtime/contract/balancer_keys.hpp"
#include "runtime/process/cgroup_files.hpp"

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
  for (const auto& host : {settings.network_address, options.info.hostname()})
    if (address_bits(host) > 0)
      rules.address = host;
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
