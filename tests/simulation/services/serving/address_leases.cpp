// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/address_leases.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"

namespace agora::simulation {

bool address_leases::is_given_up(const simulated_agent& agent) const {
  auto is_unreachable = false;
  cluster_.log().state().for_each_agent([&](const agent_record& one) {
    if (one.hostname == agent.name)
      is_unreachable = one.state == cluster::AGENT_UNREACHABLE;
    return true;
  });
  return agent.off && is_unreachable;
}

std::string address_leases::lease(const std::string& task,
                                  const simulated_agent& agent) {
  auto& address = by_instance_[service::parse_task_id(task).instance];
  if (!address.empty())
    return address;
  address = "10.1." + std::to_string(holders_.size() / 256) + "."
            + std::to_string(holders_.size() % 256);
  for (const auto& [earlier, holder] : holders_)
    if (is_given_up(*holder))
      address = earlier;
  holders_[address] = &agent;
  return address;
}

network_list address_leases::networks_of(const std::string& task) const {
  auto found = by_instance_.find(service::parse_task_id(task).instance);
  if (found == by_instance_.end())
    return {};
  network_list joined(1);
  joined[0].set_name(network);
  joined[0].add_ip_addresses()->set_ip_address(found->second);
  return joined;
}

} // namespace agora::simulation
