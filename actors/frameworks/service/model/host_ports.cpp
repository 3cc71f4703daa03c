// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/host_ports.hpp"

#include "actors/frameworks/definition/task_network.hpp"

#include <algorithm>

namespace agora::service {

uint32_t live_port(const InstanceRecord& record, const Spec& launched,
                   int index) {
  const auto& containers = launched.pod().containers();
  int first = 0;
  for (int i = 0; i < std::min(containers.size(), record.tasks_size()); ++i) {
    auto end = first + containers[i].endpoints_size();
    if (index >= first && index < end
        && record.tasks(i).state() == v1::TASK_FINISHED)
      return 0;
    first = end;
  }
  if (index >= record.ports_size())
    return 0;
  return has_named_network(launched.app())
           ? inner_port(launched.app(), record.ports(), index)
           : record.ports(index);
}

void avoided_agents::note_failure(const App& app, const v1::TaskStatus& update,
                                  timestamp now) {
  constexpr size_t agents_limit = 256;
  constexpr timestamp avoided_for = 600'000;
  auto is_fixed = [&](const PortDefinition& port) {
    return names_host_port(app, port);
  };
  auto is_about_agent
    = update.reason() == v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED
      || (update.reason() == v1::TaskStatus::REASON_CONTAINER_LIMITATION
          && std::ranges::any_of(app.port_definitions(), is_fixed));
  if (!is_about_agent)
    return;
  if (until_.size() == agents_limit)
    until_.erase(std::ranges::min_element(
      until_, {}, &decltype(until_)::value_type::second));
  until_[update.agent_id().value()] = now + avoided_for;
}

std::set<std::string> avoided_agents::at(timestamp now) const {
  std::set<std::string> agents;
  for (const auto& [agent, until] : until_)
    if (now < until)
      agents.insert(agent);
  return agents;
}

} // namespace agora::service
