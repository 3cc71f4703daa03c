// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/agent_filter.hpp"

#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/placement/demand_needs.hpp"

#include <algorithm>
#include <utility>

namespace agora {

agent_filter::agent_filter(const v1::ContainerInfo& container) {
  needs_.add_container(container);
  needs_.add_user("");
}

bool agent_filter::admits(const v1::Offer& offer) {
  auto unmet = needs_.unmet_by(offer.features());
  if (unmet.empty())
    has_given_up_ = false;
  if (unmet.empty() || has_given_up_)
    return true;
  has_refused_ = true;
  note_ = "; " + offer.hostname() + " " + unmet.front();
  return false;
}

void agent_filter::restrict(v1::Demand& demand) const {
  if (!has_given_up_)
    add_agent_needs(needs_, *demand.mutable_needs());
}

bool agent_filter::learn_from(const v1::TaskStatus& update) {
  auto wrong = wrong_architecture_of(update);
  if (wrong.empty() || !needs_.wrong_architectures.insert(wrong).second)
    return false;
  ask_at_ = time_point::min();
  return true;
}

std::optional<v1::scheduler::Call> agent_filter::take_question(time_point now) {
  constexpr std::chrono::seconds question_pause{4};
  if (!std::exchange(has_refused_, false) || now < ask_at_)
    return std::nullopt;
  ask_at_ = now + question_pause;
  return calls::list_agents({});
}

std::optional<v1::scheduler::Call>
agent_filter::take_page(const v1::scheduler::Event::Agents& page) {
  if (page.agents().empty() || page.features_size() < page.agents_size()
      || std::ranges::any_of(page.features(), [this](const auto& agent) {
           return needs_.unmet_by(agent).empty();
         }))
    return std::nullopt;
  if (page.has_more())
    return calls::list_agents({}, page.agents().rbegin()->id().value());
  has_given_up_ = true;
  return calls::revive();
}

} // namespace agora
