// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/agents/dial_back.hpp"

#include "storage/cluster/cluster_state.hpp"

namespace agora {

result<node_address> dial_back_target(const cluster_state& state,
                                      const principal_ptr& who,
                                      const std::string& expected) {
  std::optional<node_address> own;
  if (who && !who->id().empty())
    state.for_each_agent([&](const agent_record& agent) {
      if (agent.node == who->id() && agent.attached())
        own = node_address{agent.hostname,
                           static_cast<uint16_t>(agent.info().port())};
      return !own;
    });
  if (!own)
    return fail(errc::conflict, "this machine's agent is not attached");
  if (!expected.empty() && to_string(*own) != expected)
    return fail(errc::conflict,
                "this machine's agent is attached at " + to_string(*own));
  return *own;
}

} // namespace agora
