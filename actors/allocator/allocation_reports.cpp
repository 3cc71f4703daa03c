// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/allocation_planner.hpp"
#include "actors/allocator/demands/demand_planner.hpp"

#include <algorithm>

// What the planner reports besides offers and explanations.

namespace agora {

share_report allocation_planner::shares() const {
  auto entry = [&](std::string name, const share_sorter::standing& standing) {
    // What is used on agents that are away is not in the total.
    return share_report::share{std::move(name),
                               std::min(standing.share.to_double(), 1.0),
                               standing.allocated.to_resources()};
  };
  share_report report;
  for (auto& role : state_.sorter.roles())
    report.roles.push_back(entry(role, state_.sorter.of_role(role)));
  for (auto& [id, framework] : state_.frameworks) {
    std::vector<client_number> clients;
    clients.reserve(framework.clients.size());
    for (auto& [role, client] : framework.clients)
      clients.push_back(client);
    report.frameworks.push_back(
      entry(id.text(), state_.sorter.of_framework(clients)));
  }
  std::sort(report.frameworks.begin(), report.frameworks.end(),
            [](auto& lhs, auto& rhs) {
              return lhs.name < rhs.name;
            });
  return report;
}

std::shared_ptr<const demand_decisions> allocation_planner::take_decisions() {
  auto& made = demands_.decisions;
  if (made.preemptions.empty() && made.rescinds.empty()
      && made.statuses.empty())
    return nullptr;
  return std::make_shared<demand_decisions>(std::exchange(made, {}));
}

demand_decisions allocation_planner::preview(const framework_id& framework,
                                             const demand_spec& spec,
                                             time_point now) {
  return demands::preview({state_, demands_, now}, framework, spec);
}

} // namespace agora
