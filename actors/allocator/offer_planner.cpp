// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/offer_planner.hpp"

#include <limits>

namespace agora {

namespace {

/// If more clients than this have changed, all are looked at, which comes to
/// the same: nobody else can be offered an agent that has not changed.
constexpr size_t clients_compared = 16;

/// Lives for one plan.
class offer_planner {
public:
  explicit offer_planner(allocation_state& state)
    : state_(state), grown_(state.quota.grown_roles()) {
    find_candidates();
  }

  std::vector<planned_offer> run() {
    auto start = state_.ring_start;
    visit(start, std::numeric_limits<agent_number>::max());
    visit(0, start);
    for (auto number : state_.changed_agents) {
      auto& agent = state_.agents.at(number);
      agent.check_all = false;
      agent.check.clear();
    }
    state_.changed_agents.clear();
    state_.changed_clients.clear();
    state_.changed_quota = false;
    state_.quota.mark_planned();
    return std::move(offers_);
  }

private:
  /// Who may now be offered an agent that has not changed.
  void find_candidates() {
    candidates_.clear();
    anybody_ = state_.changed_quota
               || state_.changed_clients.size() > clients_compared
               || state_.quota.has_surplus_grown();
    if (anybody_)
      return;
    candidates_.assign(state_.changed_clients.begin(),
                       state_.changed_clients.end());
    std::erase_if(grown_, [this](const auto* role) {
      return !state_.quota.has_grown(*role);
    });
    for (const auto* role : grown_)
      state_.sorter.add_competing_within(role->name, candidates_);
    anybody_ = candidates_.size() > clients_compared;
  }

  allocator_agent* agent_after(agent_number number) {
    if ((anybody_ && !state_.sorter.competing().empty())
        || !candidates_.empty()) {
      auto next = state_.offerable.upper_bound(number);
      return next != state_.offerable.end() ? next->second : nullptr;
    }
    auto next = state_.changed_agents.upper_bound(number);
    return next != state_.changed_agents.end() ? &state_.agents.at(*next)
                                               : nullptr;
  }

  void visit(agent_number after, agent_number last) {
    for (auto* agent = agent_after(after);
         agent != nullptr && agent->number <= last;
         agent = agent_after(agent->number))
      if (state_.is_offerable(*agent))
        plan_agent(*agent);
  }

  void plan_agent(allocator_agent& agent) {
    agent.check.insert(agent.check.end(), candidates_.begin(),
                       candidates_.end());
    auto next = anybody_ || agent.check_all
                  ? state_.next_for(agent)
                  : state_.next_for(agent, agent.check);
    agent.check.clear();
    while (next) {
      offer(agent, std::move(*next));
      next = state_.is_offerable(agent) ? state_.next_for(agent) : std::nullopt;
    }
  }

  void offer(allocator_agent& agent, allocation_state::choice what) {
    if (what.new_round) {
      agent.passed.clear();
      agent.uses = 0;
    }
    if (what.cut)
      state_.ring_start = agent.number;
    offers_.push_back(state_.offer(agent, what.client, std::move(what.amount)));
    if (state_.quota.enabled())
      find_candidates();
  }

  allocation_state& state_;
  std::vector<const quota_tracker::node*> grown_;
  std::vector<client_number> candidates_;
  bool anybody_ = false;
  std::vector<planned_offer> offers_;
};

} // namespace

std::vector<planned_offer> plan_offers(allocation_state& state) {
  return offer_planner{state}.run();
}

} // namespace agora
