// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/rebalance/rebalance_handler.hpp"

#include "runtime/base/utf8.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp plan_review_interval = 1'000;
/// The moves of a plan that was held up, or comes from a backup, must not come
/// as a surprise weeks later. An ended plan is forgotten then, too.
constexpr timestamp plan_lifetime = 86'400'000;
constexpr size_t plan_failure_bytes = 1'000;

move_facts facts_of(const service_entry& service, const move_handler& moves) {
  move_facts seen{moves.obstacle(service)};
  for (const auto& [id, one] : service.instances)
    if (!one.is_unreachable())
      seen.agents[id] = one.record.agent_id();
  if (const auto* last = moves.last_of(service.id)) {
    seen.last_instance = last->instance;
    seen.last_has_ended = last->has_ended;
    seen.last_failure = last->failure;
  }
  return seen;
}

} // namespace

void rebalance_handler::start(service_entry& service, MovePlan plan) {
  const auto& stored = service.record.rebalance();
  // The repeat of a request must not restart a plan that has just succeeded.
  auto is_repeat = !stored.has_failure()
                   && std::ranges::equal(stored.moves(), plan.moves(), {},
                                         &MovePlan::Move::instance,
                                         &MovePlan::Move::instance);
  if (is_open(stored) || is_repeat)
    return;
  plan.set_planned_at(std::max(context_.now, stored.planned_at() + 1));
  store(service, plan);
  context_.changed.insert(service.id);
}

void rebalance_handler::cancel(service_entry& service) {
  auto plan = service.record.rebalance();
  if (!is_open(plan))
    return;
  plan.set_is_cancelled(true);
  if (plan.starts() == 0)
    plan.set_failure("it was cancelled");
  store(service, plan);
  context_.changed.insert(service.id);
}

std::optional<timestamp> rebalance_handler::review(service_entry& service) {
  const auto& stored = service.record.rebalance();
  auto is_old = context_.now - stored.planned_at() >= plan_lifetime;
  if (!is_open(stored)) {
    if (service.record.has_rebalance() && is_old)
      store(service, {});
    end_turn(service.id);
    return std::nullopt;
  }
  auto plan = stored;
  if (service.target() == nullptr || is_old)
    plan.set_failure(is_old ? "its plan is a day old" : "it was deleted");
  else if (drivers_.contains(service.id) || plan.starts() > 0
           || drivers_.size() < services_moving_at_once)
    advance(service, plan, drivers_[service.id]);
  if (plan.done() != stored.done() || plan.starts() != stored.starts()
      || plan.has_failure())
    store(service, plan);
  if (!is_open(plan)) {
    end_turn(service.id);
  } else if (!drivers_.contains(service.id)) {
    waiting_.insert(service.id);
  } else {
    waiting_.erase(service.id);
    return (context_.now / plan_review_interval + 1) * plan_review_interval;
  }
  return std::nullopt;
}

void rebalance_handler::advance(service_entry& service, MovePlan& plan,
                                plan_driver& driver) {
  auto seen = facts_of(service, moves_);
  auto done = plan.done();
  const auto* next = driver.advance(plan, seen, context_.now);
  if (plan.done() > done && is_open(plan))
    next = driver.advance(plan, seen, context_.now);
  if (next != nullptr)
    if (auto bad = moves_.start(service, next->instance(), next->to_agent()))
      plan.set_failure(text_of(bad));
  if (!plan.has_failure())
    return;
  // The move handler has published the failure of a move that it had started.
  if (plan.failure() != seen.last_failure && !plan.is_cancelled())
    context_.publish(events::move_abandoned, {{"appId", service.id}},
                     plan.failure());
  plan.set_failure(valid_utf8(plan.failure().substr(0, plan_failure_bytes)));
}

void rebalance_handler::store(service_entry& service, const MovePlan& plan) {
  context_.table.edit(service, [&](ServiceRecord& record) {
    if (plan.moves().empty())
      record.clear_rebalance();
    else
      *record.mutable_rebalance() = plan;
  });
}

void rebalance_handler::end_turn(const std::string& id) {
  // One that was woken for a turn may have ended instead, and passes it on.
  if (drivers_.erase(id) + waiting_.erase(id) == 0)
    return;
  auto next = waiting_.begin();
  for (auto turns = drivers_.size();
       turns < services_moving_at_once && next != waiting_.end(); ++turns)
    context_.changed.insert(*next++);
}

} // namespace agora::service
