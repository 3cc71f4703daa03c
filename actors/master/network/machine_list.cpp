// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/network/machine_list.hpp"

#include "runtime/messaging/address.hpp"

namespace agora::network {

void machine_list::flush() {
  if (subscribers_.empty())
    return;
  if (!std::exchange(is_current_, true)
      || masters_ != context_.master_addresses) {
    masters_ = context_.master_addresses;
    std::set<std::string> hosts;
    for (const auto& master : masters_)
      if (auto address = parse_address(master))
        hosts.insert(address->host);
    context_.state.for_each_agent([&](const agent_record& agent) {
      if (agent.state != cluster::AGENT_GONE)
        hosts.insert(agent.hostname);
      return true;
    });
    if (std::exchange(hosts_, hosts) != hosts)
      unsent_ = subscribers_;
  }
  if (unsent_.empty())
    return;
  Update update;
  update.mutable_machines()->mutable_hosts()->Add(hosts_.begin(), hosts_.end());
  for (const auto& agent : std::exchange(unsent_, {}))
    if (context_.agents.attached(agent))
      sender_.send(agent, update);
}

} // namespace agora::network
