// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/task_flows.hpp"

#include "actors/agent/firewall/rule_settings.hpp"
#include "actors/agent/network/kernel/task_sockets.hpp"
#include "runtime/contract/codes.hpp"

namespace agora::network {

std::vector<tracked_flow> list_movable_flows(const node_layout& layout) {
  // A UDP client with a fixed port would stay with its instance for ever. An
  // unanswered SYN would send its port's next connections there for minutes.
  // Name lookups, and host ports of other networks, are translated too.
  return list_flows([&](const tracked_flow& flow) {
    return (flow.is_udp || flow.is_unanswered) && flow.has_translated_target
           && layout.own.contains(flow.client)
           && layout.range.contains(flow.server)
           && flow.server != layout.gateway();
  });
}

void leave_former_primaries(const std::map<ipv4, std::set<ipv4>>& claimants,
                            const task_spaces& spaces) {
  if (claimants.empty())
    return;
  std::map<ipv4, std::vector<tracked_flow>> by_client;
  for (auto& flow : list_flows([&](const tracked_flow& one) {
         auto found = claimants.find(one.target);
         return found != claimants.end() && spaces.contains(one.client)
                && !found->second.contains(one.server);
       }))
    by_client[flow.client].push_back(std::move(flow));
  // In this order, the client's reset still reaches the server.
  for (const auto& [client, flows] : by_client) {
    abort_connections(spaces.at(client), flows);
    forget_flows(flows);
  }
}

ProbeResult run_probe(const Probe& probe, ProbeResult outcome,
                      const std::filesystem::path& space, ipv4 gateway) {
  auto target = outcome.has_resolved() ? outcome.resolved() : probe.address();
  if (target == 0) {
    outcome.set_error("the name has no address");
  } else if (auto problem
             = outcome.has_resolved() ? try_connection(space, gateway, 53) : "";
             !problem.empty()) {
    outcome.set_code(codes::lookup_failed);
    outcome.set_error(fmt::format(
      "the task cannot reach its resolver, at port {} of its agent: {}",
      firewall::resolver_port, problem));
  } else {
    outcome.set_error(
      try_connection(space, target, static_cast<uint16_t>(probe.port())));
  }
  return outcome;
}

} // namespace agora::network
