// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/open_offer.hpp"
#include "actors/frameworks/kit/placement/room_survey.hpp"
#include "actors/frameworks/kit/placement/task_class.hpp"
#include "runtime/validation/agent_needs.hpp"

#include <functional>
#include <set>

namespace agora::kit {

/// Equal tasks that wait for offers.
struct placement_request {
  std::string role;
  size_t count = 0;
  task_needs needs;
  /// Holds the places of their peers.
  constraint_matcher constraints;
  std::function<std::string()> new_id;
  /// If set, one task goes to each of these agents, and none elsewhere.
  std::optional<std::set<std::string>> only_agents;
  /// Their offers are neither used nor reported as refused.
  std::set<std::string> ignored_agents;
  /// They are used only if no other agent fits.
  std::set<std::string> avoided_agents;
  /// If set, these agents are refused, and each chosen one joins them.
  std::optional<std::set<std::string>> occupied_agents;
  /// Where the search begins. Varying it spreads unrelated requests.
  size_t next_offer = 0;
  /// An agent that does not meet these counts as violating a constraint.
  agent_needs features;
  /// Whether to wait a moment for a less crowded agent; see room_survey.
  bool may_defer = true;
  task_class kind;
  /// Fills the fullest agent first, which keeps others whole for large tasks.
  bool is_packed = false;
  /// The name of its demand. The offers for other demands are left to those.
  std::string demand;
  /// Each gets a task before any other agent, if its offer is there and fits.
  std::set<std::string> preferred_agents = {};
};

struct placement {
  std::string id;
  /// The index among the offers.
  size_t offer = 0;
  task_place place;
  allotment given;
};

/// Why an offer takes no further task.
struct refusal {
  size_t offer = 0;
  shortages reasons;
  /// See constraint_matcher::first_violated().
  int violated = -1;
};

struct placement_plan {
  /// Takes the resources of all placements out of the offers.
  /// @pre Their balances have not changed since it was planned.
  void apply(std::vector<open_offer>& offers);

  std::vector<placement> placements;
  /// Only if it has fewer placements than were asked for.
  std::vector<refusal> refusals;
  /// An offer fits, but a better one is expected by the survey's deadline.
  bool is_deferred = false;
  /// What the placements leave of their offers, by index.
  std::map<size_t, offer_balance> balances;
};

/// Chooses the agents for one request in one batch of offers. It
/// never changes an offer, so a plan that is dropped leaves nothing behind.
/// Each plan builds on the earlier ones: drop the planner with its plan.
class placement_planner {
public:
  /// @param survey The caller keeps it from batch to batch while tasks wait.
  /// @param now In milliseconds.
  placement_planner(placement_request request,
                    const std::vector<open_offer>& offers, room_survey& survey,
                    int64_t now)
    : request_(std::move(request)),
      offers_(offers),
      survey_(survey),
      now_(now) {
    // nop
  }

  /// Plans up to `count` more of the request's tasks; of a gang, all or none.
  placement_plan plan(size_t count, std::mt19937_64& random);

  /// What each wanted offer lacks for one more task after `plan`.
  std::vector<refusal> refusals(const placement_plan& plan = {}) const;

  /// Counts one of the tasks as placed. Call it for a task whose agent is
  /// given, such as one that returns to its volume.
  task_place count_at(const v1::Offer& offer);

  bool wants(const v1::Offer& offer) const;

  /// What is left of it. It has no avoided agents once all others were tried.
  const placement_request& request() const {
    return request_;
  }

  /// Whether crowding has made it look beyond this batch.
  bool has_surveyed() const {
    return has_surveyed_;
  }

private:
  const offer_balance& balance_of(size_t offer,
                                  const placement_plan& plan) const;
  bool fits(size_t offer, const placement_plan& plan) const;
  /// The GPUs, cpus and memory that are left, if the request is packed.
  std::array<int64_t, 3> slack_of(size_t offer,
                                  const placement_plan& plan) const;
  std::optional<size_t> choose(const placement_plan& plan);
  bool should_defer(const placement_plan& plan);

  placement_request request_;
  const std::vector<open_offer>& offers_;
  room_survey& survey_;
  int64_t now_;
  std::set<size_t> unfit_;
  /// No offer can be less crowded than the last one that was chosen.
  crowding least_;
  std::array<int64_t, 3> least_slack_{};
  /// How many more may be placed without asking the survey.
  size_t credit_ = 0;
  bool has_surveyed_ = false;
};

} // namespace agora::kit
