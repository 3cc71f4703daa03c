// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/placement/run_queue.hpp"

#include "actors/frameworks/definition/task_needs.hpp"
#include "actors/frameworks/job/placement/attempt_launch.hpp"
#include "actors/frameworks/job/planning/run_planner.hpp"
#include "actors/frameworks/kit/placement/offer_answers.hpp"

#include <algorithm>
#include <utility>

namespace agora::jobs {

struct run_queue::round {
  bool is_full() const {
    return backlog >= kit::launch_backlog_bytes;
  }

  void measure() {
    most = {};
    for (const auto& open : offers)
      std::ranges::transform(most, open.balance.scalars({}), most.begin(),
                             std::ranges::max);
  }

  /// Whether it cannot fit, and has a recent explanation for that.
  bool rules_out(const run_demand& demand, timestamp now) const {
    constexpr timestamp explanation_age = 60'000;
    return !std::ranges::equal(demand.needed, most, std::less_equal{})
           && !demand.last_unused.empty()
           && std::abs(now - demand.last_unused.back().at) < explanation_age;
  }

  std::vector<kit::open_offer> offers;
  std::set<std::string> roles;
  /// No offer has more than this.
  kit::scalar_amounts most{};
  size_t backlog = 0;
  kit::room_survey survey;
};

struct run_queue::contender {
  run_demand* demand;
  std::unique_ptr<kit::placement_planner> planner = {};
};

namespace {

/// With more demands than this, each gets a shorter and older explanation.
constexpr size_t fully_explained_demands = 100;

} // namespace

void run_queue::enqueue(const active_run& run) {
  const auto& id = run.record.id();
  auto job = context_.definition_of(run.record);
  auto key = demand_key_of(job, run);
  if (auto held = places_.find(id);
      held != places_.end() && held->second.demand->first == key)
    return;
  dequeue(id);
  auto [demand, is_new] = demands_.try_emplace(std::move(key));
  if (is_new) {
    demand->second = {job.task().role(), service::needs_of(job.task()).scalars,
                      job.high_priority(), context_.counters.launched_attempts};
    ++wanted_roles_[demand->second.role];
    roles_.revive(demand->second.role);
  }
  auto& runs = demand->second.runs;
  places_[id] = {demand, runs.insert(runs.end(), id)};
}

void run_queue::dequeue(const std::string& run) {
  auto held = places_.extract(run);
  if (held.empty())
    return;
  auto& demand = held.mapped().demand->second;
  demand.runs.erase(held.mapped().position);
  if (!demand.runs.empty())
    return;
  if (--wanted_roles_.at(demand.role) == 0)
    wanted_roles_.erase(demand.role);
  demands_.erase(held.mapped().demand);
}

const run_demand* run_queue::demand_of(const std::string& run) const {
  auto held = places_.find(run);
  return held != places_.end() ? &held->second.demand->second : nullptr;
}

void run_queue::take_offers(const v1::scheduler::Event::Offers& batch,
                            bool may_launch) {
  round current;
  current.backlog = context_.commits.bytes();
  for (const auto& offer : batch.offers()) {
    current.offers.emplace_back(offer);
    current.roles.insert(offer.allocation_info().role());
    roles_.offered(offer.allocation_info().role());
  }
  if (may_launch) {
    current.measure();
    serve(current, true);
    serve(current, false);
  }
  kit::answer_offers(current.offers, current.is_full() || is_at_limit(),
                     context_.commits, calls_);
}

void run_queue::serve(round& current, bool urgent) {
  std::list<contender> line;
  for (auto& [key, demand] : demands_)
    if (demand.is_urgent == urgent && current.roles.contains(demand.role))
      line.push_back({&demand});
  line.sort([](const contender& one, const contender& other) {
    return one.demand->turn < other.demand->turn;
  });
  while (!line.empty() && !current.is_full() && !is_at_limit()) {
    if (take_turn(current, line.front()))
      line.splice(line.end(), line, line.begin());
    else
      line.pop_front();
  }
}

bool run_queue::take_turn(round& current, contender& who) {
  if (demands_.size() > fully_explained_demands
      && current.rules_out(*who.demand, context_.now))
    return false;
  auto& runs = who.demand->runs;
  auto& run = *context_.runs.find_active(runs.front());
  auto job = context_.definition_of(run.record);
  if (auto plan = plan_run(context_, job, run);
      plan.what == run_plan::step::launch
      && !place_attempt(current, who, job, run, plan.index))
    return false;
  context_.changed_runs.insert(run.record.id());
  if (plan_run(context_, job, run).what == run_plan::step::launch) {
    runs.splice(runs.end(), runs, runs.begin());
    return true;
  }
  auto has_others = runs.size() > 1;
  dequeue(run.record.id());
  return has_others;
}

bool run_queue::place_attempt(round& current, contender& who, const Job& job,
                              active_run& run, uint32_t index) {
  auto& demand = *who.demand;
  if (!who.planner) {
    auto request = request_for(context_, job, run);
    request.next_offer = context_.counters.launched_attempts;
    who.planner = std::make_unique<kit::placement_planner>(
      std::move(request), current.offers, current.survey, context_.now);
  }
  auto plan = who.planner->plan(1, context_.random);
  if (plan.placements.empty()) {
    for (const auto& refused : plan.refusals)
      if (refused.reasons.any())
        kit::remember_unused(
          demand.last_unused,
          kit::make_unused_offer(current.offers[refused.offer], refused,
                                 who.planner->request(), context_.now));
    while (demands_.size() > fully_explained_demands
           && demand.last_unused.size() > 2)
      demand.last_unused.pop_front();
    current.measure();
    return false;
  }
  plan.apply(current.offers);
  const auto& placed = plan.placements.front();
  auto& open = current.offers[placed.offer];
  auto queued = context_.commits.bytes();
  current.backlog += open.add_launch(
    launch_attempt(context_, job, run, index, *open.offer, placed));
  current.backlog += context_.commits.bytes() - queued;
  attempts_.doubt(run.attempts.at(index).task_id());
  demand.turn = context_.counters.launched_attempts;
  // An agent that was too crowded may be the right one now.
  if (depends_on_peers(job))
    roles_.revive(demand.role);
  return true;
}

std::vector<v1::scheduler::Call> run_queue::take_calls() {
  kit::role_subscription::role_set all;
  kit::role_subscription::role_set wanted;
  for (const auto& entry : context_.jobs.roles())
    all.insert(entry.first);
  if (!is_at_limit())
    for (const auto& entry : wanted_roles_)
      wanted.insert(entry.first);
  kit::add_role_calls(roles_.take_calls(std::move(all), wanted), calls_);
  return std::exchange(calls_, {});
}

} // namespace agora::jobs
