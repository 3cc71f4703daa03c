// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/firewall_setup.hpp"

#include "actors/agent/firewall/host_firewall.hpp"
#include "actors/doctor/firewall_checks.hpp"
#include "runtime/node/node_program.hpp"
#include "tools/agorad/setup/node_runner.hpp"

#include <algorithm>

namespace agora::setup {

void advise_on_firewall(const machine& own) {
  auto rules = firewall::read_host_rules();
  auto kind = firewall::closer_of(rules, "input");
  if (kind == doctor::Firewall::NONE || is_loopback(own.record.address))
    return;
  say("Note: this machine has a firewall. Admit each other machine of the "
      "cluster, now and before a new one joins, with its address for ADDRESS:");
  say("  " + doctor::admit_machine_command(kind));
  if (!own.record.is_server)
    return;
  std::vector<std::string> ports;
  for (const auto& [name, address] : own.node("discovery").listeners())
    if (name.starts_with("http"))
      ports.push_back(to_string(transport_port{address.port}));
  if (ports.empty())
    return;
  say("Open the balancer's ports to the public:");
  say("  " + doctor::open_ports_command(kind, ports));
}

} // namespace agora::setup
