// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/demand_book.hpp"

#include "actors/scheduler/scheduler_calls.hpp"

#include <utility>

namespace agora {

std::vector<std::string>
demand_book::observe(const v1::scheduler::Event& event) {
  std::vector<std::string> problems;
  for (const auto& news : event.demands().statuses()) {
    auto found = stated_.find(news.name());
    if (found == stated_.end()
        || std::exchange(found->second.state, news.state()) == news.state())
      continue;
    auto never_fits = news.state() == v1::DemandStatus::NEVER_FITS;
    if (never_fits && found->second.is_narrowed)
      has_no_other_agent_ = true;
    else if (never_fits)
      problems.push_back("waiting for the cluster to change: "
                         + news.message());
    else if (news.state() == v1::DemandStatus::REFUSED)
      problems.push_back("the master refuses the demand: " + news.message());
  }
  return problems;
}

std::optional<v1::scheduler::Call>
demand_book::replace(std::vector<v1::Demand> wanted) {
  auto before = std::exchange(stated_, {});
  std::vector<v1::Demand> changes;
  for (auto& demand : wanted) {
    auto& known = stated_[demand.name()];
    if (auto kept = before.extract(demand.name()))
      known = std::move(kept.mapped());
    known.is_narrowed = !demand.excluded_agents().empty();
    auto serialized = demand.SerializeAsString();
    if (std::exchange(known.serialized, serialized) != serialized)
      changes.push_back(std::move(demand));
  }
  for (const auto& [name, unwanted] : before) {
    auto& withdrawal = changes.emplace_back();
    withdrawal.set_name(name);
    withdrawal.set_count(0);
  }
  if (changes.empty())
    return std::nullopt;
  return calls::set_demands(std::move(changes));
}

void demand_book::note_launch(const std::string& name) {
  if (auto found = stated_.find(name); found != stated_.end()) {
    found->second.serialized.clear();
    has_launched_ = true;
  }
}

std::optional<v1::DemandStatus::State>
demand_book::state_of(const std::string& name) const {
  auto found = stated_.find(name);
  return found == stated_.end() ? std::nullopt
                                : std::optional{found->second.state};
}

} // namespace agora
