// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/network/encryption_rules.hpp"

#include "runtime/contract/program_build.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/network/network_encryption.hpp"

namespace agora::network {

namespace {

constexpr release_gate<25> tunnelled_hosts{"encrypted host ports"};

std::set<std::string> older_nodes(const cluster_state& state) {
  std::set<std::string> ids;
  for (const auto& [id, node] : state.network().nodes())
    if (const auto* agent = state.find_agent(agent_id{id});
        agent != nullptr
        && !tunnelled_hosts.is_open(program_build{agent->software}.version))
      ids.insert(id);
  return ids;
}

} // namespace

bool can_tunnel_hosts(const cluster_state& state) {
  const auto& settings = state.network().settings();
  return settings && settings->encrypt() && older_nodes(state).empty();
}

std::optional<std::set<std::string>>
agents_delaying_encryption(const master_context& context,
                           const node_book& nodes) {
  const auto& table = context.state.network();
  const auto& settings = table.settings();
  if (settings && settings->encrypt()) {
    auto ids = older_nodes(context.state);
    for (const auto& [id, node] : table.nodes())
      if (const auto& condition = nodes.condition_of(agent_id{id});
          context.agents.attached(agent_id{id})
          && condition.has_is_ready_to_encrypt()
          && !condition.is_ready_to_encrypt())
        ids.insert(id);
    if (!ids.empty())
      return ids;
  }
  if (!settings || !awaits_encryption(*settings, table.nodes()))
    return std::nullopt;
  std::set<std::string> ids;
  for (const auto& [id, node] : table.nodes())
    if (const agent_id agent{id};
        !context.agents.attached(agent)
        || !nodes.condition_of(agent).is_ready_to_encrypt())
      ids.insert(id);
  return ids;
}

} // namespace agora::network
