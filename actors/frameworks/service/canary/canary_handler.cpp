// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/canary/canary_handler.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp canary_review_interval = 1'000;

bool is_same_step(const Canary::Step& left, const Canary::Step& right) {
  return left.SerializeAsString() == right.SerializeAsString();
}

/// A canary's crash is "WHAT: STATUS". Where `reason` has it, the quote begins
/// with the task's status.
rollout_end split_at_crash(const service_entry& service, const char* outcome,
                           const std::string& reason) {
  const auto& crash = service.record.canary().crash();
  auto start = crash.empty() ? reason.size() : reason.find(crash);
  auto at = std::min(reason.find(": ", start), reason.size());
  return {outcome, reason.substr(0, at), reason.substr(at)};
}

} // namespace

std::optional<timestamp> canary_handler::review(service_entry& service,
                                                bool may_judge,
                                                const std::string& room) {
  const auto& record = service.record;
  if (record.has_canary()
      && record.canary().config() != record.target().config())
    finish(service, false, "withdrawn by a rollback or another deployment");
  if (!record.has_canary() && !record.target().unproven())
    return std::nullopt;
  if (!service.has_canary() || was_replaced_since_backup(service)) {
    finish(service, true,
           record.target().unproven() ? "no old version is left to compare with"
                                      : "its steps were removed");
    return std::nullopt;
  }
  align_record(service);
  if (!has_turn(context_.table, service))
    return std::nullopt;
  auto [watch, is_new] = watches_.try_emplace(service.id);
  if (is_new || !may_judge)
    watch->second.seen.watched_since = context_.now;
  watch->second.seen.room = room;
  if (may_judge)
    judge(service);
  return (context_.now / canary_review_interval + 1) * canary_review_interval;
}

/// A restored record must not hide a version that has been promoted since.
bool canary_handler::was_replaced_since_backup(
  const service_entry& service) const {
  const auto& target = *service.target();
  return target.version() <= context_.table.groups.at("/").restore().version()
         && service.instances.size() >= target.app().instances()
         && std::ranges::all_of(service.instances, [&](const auto& entry) {
              return entry.second.record.config() == target.config()
                     && entry.second.confirmed;
            });
}

/// A canary starts from its first step when it is new, has other steps, or was
/// halted.
void canary_handler::align_record(service_entry& service) {
  const auto& app = service.target()->app();
  const auto& before = service.record.canary();
  auto runs = has_turn(context_.table, service);
  if (before.has_entered_at() == runs
      && std::ranges::equal(before.steps(), app.canary().steps(), is_same_step))
    return;
  CanaryRecord canary;
  canary.set_config(service.target()->config());
  *canary.mutable_steps() = app.canary().steps();
  canary.set_instances(before.has_instances() ? before.instances()
                                              : app.instances());
  canary.set_balanced(before.balanced());
  if (runs)
    canary.set_entered_at(context_.now);
  watches_.erase(service.id);
  checks_.abandon(service);
  store(service, canary);
  publish(service, state_name(canary));
}

void canary_handler::judge(service_entry& service) {
  using action = canary_verdict::action;
  auto now = context_.now;
  auto& watch = watches_.at(service.id);
  auto canary = service.record.canary();
  watch.seen.coverage = traffic_.coverage(service.id);
  if (watch.seen.coverage >= traffic_coverage::partial)
    canary.set_balanced(true);
  watch.seen.lost_balancer = traffic_.lost_balancer_of(service.id);
  const auto& policy = service.target()->app().canary();
  auto stable = service.old_spec()->config();
  watch.take_traffic(canary, traffic_.total(service.id, canary.config()),
                     traffic_.total(service.id, stable), now);
  watch.take_waits(
    policy, canary,
    traffic_.waits(service.id, canary.config(), canary.shifted_at()),
    traffic_.waits(service.id, stable), now);
  watch.take_instances(canary, goal_of(context_.table, service, now),
                       service.instances, now);
  watch.seen.check = checks_.review(service, canary, watch.seen);
  auto verdict = judge_canary(policy, canary, watch.seen, now);
  auto lowers
    = verdict.what == action::suspend || verdict.what == action::compare;
  if (verdict.what == action::shift)
    watch.shift(canary, now);
  else if (verdict.what == action::resume)
    watch.resume(canary, now);
  else if (lowers)
    watch.lower(canary, verdict.what == action::compare ? compared_percent : 0,
                now);
  store(service, canary);
  if (verdict.what == action::shift || verdict.what == action::resume
      || lowers) {
    publish(service, state_name(canary), verdict.reason);
  } else if (verdict.what == action::pass) {
    pass_step(service);
  } else if (verdict.what == action::roll_back) {
    findings found;
    roll_back(service, verdict.reason, found);
    // That halts the canary, which takes its requests away too.
    if (!found.errors.empty()) {
      auto end = split_at_crash(service, codes::rollback_failed,
                                verdict.reason + ". It cannot be rolled back");
      end.quote += ": " + found.errors.front().text;
      deployments_.cancel(service.record.deployment(), end);
    }
  }
}

void canary_handler::pass_step(service_entry& service) {
  auto canary = service.record.canary();
  canary.set_step(canary.step() + 1);
  if (std::cmp_equal(canary.step(), canary.steps_size()))
    return finish(service, true, "promoted after its last step");
  canary.set_entered_at(context_.now);
  canary.clear_shifted_at();
  clear_lowered_share(canary);
  store(service, canary);
  publish(service, state_name(canary));
}

status canary_handler::promote(service_entry& service, bool is_full) {
  const auto* seen = evidence_of(service.id);
  if (seen == nullptr)
    return fail(errc::conflict, "its canary is halted");
  if (is_full) {
    finish(service, true, "promoted on request");
    return {};
  }
  const auto& canary = service.record.canary();
  for (const auto& obstacle :
       {instance_obstacle(canary, *seen),
        check_obstacle(service.target()->app().canary(), canary, *seen)})
    if (!obstacle.empty())
      return fail(errc::conflict, obstacle);
  if (!canary.has_shifted_at())
    return fail(errc::conflict, "its step has not begun");
  pass_step(service);
  return {};
}

change_outcome canary_handler::roll_back(service_entry& service,
                                         const std::string& why,
                                         findings& found) {
  auto reason = "rolled back at "
                + std::to_string(percent_reached(service.record.canary()))
                + " %: " + why;
  change_outcome outcome;
  if (const auto* lock = context_.table.lock_of(service)) {
    auto is_alone = lock->steps.size() == 1 && lock->steps.front().size() == 1;
    outcome = deployments_.roll_back(
      lock->id,
      split_at_crash(service, codes::rolled_back,
                     is_alone ? reason : service.id + " " + reason),
      found);
  } else {
    service_change change;
    change.services[service.id] = stable_spec(context_.table, service);
    change.rolled_back.insert(service.id);
    outcome = deployments_.submit(std::move(change), found);
  }
  if (found.errors.empty())
    finish(service, false, reason);
  return outcome;
}

void canary_handler::finish(service_entry& service, bool is_promoted,
                            const std::string& reason) {
  auto config = service.record.canary().config();
  auto has_begun = service.record.has_canary();
  checks_.abandon(service);
  // Without the record they would have full weight, so they cannot wait for
  // missing stable instances.
  for (const auto& [id, one] : service.instances)
    if (!is_promoted && one.record.config() == config && !one.record.stopping())
      instances_.stop(service, id);
  if (has_begun) {
    if (is_promoted && percent_in_force(service.record.canary()) == 0)
      instances_.announce(service);
    ++(is_promoted ? promotions_ : rollbacks_);
    publish(service, is_promoted ? "promoted" : "rolledBack", reason);
  }
  context_.table.edit(service, [&](ServiceRecord& record) {
    if (is_promoted)
      record.mutable_target()->clear_unproven();
    if (!has_begun)
      return;
    record.clear_canary();
    auto& last = *record.mutable_last_canary();
    last.set_version(config);
    last.set_at(context_.now);
    last.set_promoted(is_promoted);
    last.set_reason(reason);
  });
  watches_.erase(service.id);
  context_.changed.insert(service.id);
}

void canary_handler::store(service_entry& service, const CanaryRecord& canary) {
  if (canary.SerializeAsString() == service.record.canary().SerializeAsString())
    return;
  if ((percent_in_force(canary) == 0)
      != (percent_in_force(service.record.canary()) == 0))
    instances_.announce(service);
  context_.table.edit(service, [&](ServiceRecord& record) {
    *record.mutable_canary() = canary;
  });
  context_.changed.insert(service.id);
}

void canary_handler::publish(const service_entry& service, const char* state,
                             const std::string& reason) {
  const auto& canary = service.record.canary();
  auto progress = "step " + std::to_string(canary.step() + 1) + " is " + state
                  + " at " + std::to_string(percent_in_force(canary)) + " %";
  if (!canary.has_entered_at() && context_.table.lock_of(service) != nullptr)
    progress = "it waits for its deployment's earlier steps and jobs";
  context_.publish(
    events::canary,
    {{"appId", service.id},
     {"version", format_time(canary.config())},
     {"state", state},
     {"step", canary.step() + 1},
     {"percent", percent_in_force(canary)},
     {"reason", reason}},
    reason.empty() ? progress : split_at_crash(service, "", reason).reason,
    {{"state", state}, {"version", format_time(canary.config())}});
}

const canary_evidence*
canary_handler::evidence_of(const std::string& id) const {
  auto found = watches_.find(id);
  return found != watches_.end() ? &found->second.seen : nullptr;
}

} // namespace agora::service
