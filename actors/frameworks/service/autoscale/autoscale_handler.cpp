// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/autoscale/autoscale_handler.hpp"

#include "actors/frameworks/service/autoscale/unkept_table.hpp"
#include "actors/frameworks/service/deployment/change_limits.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/model/sleep_rule.hpp"
#include "actors/frameworks/service/state/orphans.hpp"

#include <algorithm>
#include <cstdlib>

namespace agora::service {

namespace {

constexpr timestamp usage_answer_wait = 500;
constexpr timestamp room_retry_pause = 300'000;

bool needs_usage(const service_entry& service) {
  return service.record.target().app().has_autoscale() || service.has_canary()
         || keeps_data_of_image(service);
}

bool awaits_adoption(const service_table& table, const service_entry& service) {
  return count_orphans(service) > 0 || service.record.awaits_orphans()
         || table.unverified.contains(service.id);
}

/// Canaries come on top of the count.
size_t count_placed(const service_entry& service) {
  auto has_canary = service.has_canary();
  return std::ranges::count_if(service.instances, [&](const auto& entry) {
    const auto& record = entry.second.record;
    return !record.stopping()
           && (!has_canary || record.config() != service.target()->config());
  });
}

} // namespace

void autoscale_handler::review(const service_entry& service) {
  if (needs_usage(service))
    services_.try_emplace(service.id);
}

void autoscale_handler::watch(const std::string& id) {
  services_[id].watched_until = context_.now + traffic_table::history_length;
}

void autoscale_handler::run_if_due() {
  auto now = context_.now;
  // A pause of the process or a step of the clock is no time of low load.
  auto has_gap = std::abs(now - due_at_) > usage_.lifetime();
  if (services_.empty() || (now < due_at_ && !has_gap))
    return;
  std::erase_if(services_, [&](const auto& entry) {
    const auto* service = context_.table.find(entry.first);
    return service == nullptr || service->target() == nullptr
           || (!needs_usage(*service) && entry.second.watched_until < now);
  });
  if (has_gap)
    for (auto& entry : services_) {
      entry.second.planner = {};
      entry.second.idle = {};
    }
  has_asked_ = has_gap || !has_asked_;
  due_at_ = now
            + (has_asked_ ? usage_answer_wait
                          : usage_.interval() - usage_answer_wait);
  if (has_asked_)
    return ask();
  for (auto& [id, state] : services_) {
    auto& service = *context_.table.find(id);
    measure(service, state);
    review_sleep(service, state);
    scale(service, state);
    state.known_count = service.target()->app().instances();
  }
}

void autoscale_handler::ask() {
  std::vector<const instance_map*> all;
  all.reserve(services_.size());
  for (const auto& entry : services_)
    all.push_back(&context_.table.find(entry.first)->instances);
  usage_.ask(all, context_.commits);
}

void autoscale_handler::measure(const service_entry& service,
                                measured_service& state) const {
  auto now = context_.now;
  const auto& app = service.target()->app();
  const auto& used = state.used
    = survey_usage(app, service.instances, usage_, now);
  auto& history = state.history;
  while (!history.empty()
         && (history.back().at > now
             || history.front().at < now - traffic_table::history_length))
    history.pop_front();
  if (history.empty()
      || now - history.back().at >= traffic_table::history_interval)
    history.push_back({now,
                       service.record.has_asleep_since() ? 0 : app.instances(),
                       static_cast<uint32_t>(used.instances),
                       static_cast<uint32_t>(used.measured), used.total});
}

void autoscale_handler::scale(service_entry& service, measured_service& state) {
  const auto& table = context_.table;
  const auto& app = service.target()->app();
  auto count = state.planned_from = app.instances();
  auto wished_before = std::exchange(state.wished, 0);
  if (wished_before > count)
    context_.changed.insert(service.id);
  // The load before a manual scale-down must not bring the old count back.
  if (count < state.known_count) {
    state.planner = {};
    wished_before = 0;
  }
  state.hold = count == 0                          ? "it is scaled to 0"
               : service.record.has_asleep_since() ? "it is asleep"
               : awaits_adoption(table, service) ? "its orphans are not adopted"
                                                 : "";
  if (!app.has_autoscale() || !state.hold.empty()) {
    state.planner = {};
    state.load = {};
    state.plan = {};
    return;
  }
  auto is_deploying = table.blocker_of(service) != nullptr;
  state.load
    = estimate_load(app, state.used, traffic_.requests_per_second(service.id),
                    traffic_.coverage(service.id));
  // A canary may last for days, and leaves the old version whole.
  if (is_deploying && !service.has_canary())
    state.load.missing = "a deployment is running";
  state.plan
    = state.planner.plan(app.autoscale(), count, state.load, context_.now);
  // A deployment would wait for them for ever.
  if (review_room(service)
      && (!is_deploying
          || service.failure.config() != service.target()->config())) {
    state.full_until = is_deploying ? context_.now + room_retry_pause : 0;
    return set_count(service,
                     std::max(count - service.record.last_scaling().unplaced(),
                              fewest_awake(app.autoscale())),
                     "the added instances found no room");
  }
  auto is_full = is_deploying && context_.now < state.full_until;
  auto most
    = count + (is_full ? 0 : instances_that_fit(table, app.autoscale().max()));
  if (state.plan.count > most)
    state.hold = is_full ? "more instances found no room during this deployment"
                         : "the scheduler has as many instances as it can";
  else if (state.plan.count > count && growth_.lacks_room(service.id))
    state.hold = "there is no room or quota for "
                 + std::to_string(state.plan.count - count) + " more";
  // If it were withdrawn now, its victims would die for nothing, and the
  // allocator would pause preemption for all demands of this scheduler.
  auto kept = growth_.is_being_granted(service.id) ? wished_before : 0;
  state.wished = static_cast<uint32_t>(
    std::min<size_t>(std::max(state.plan.count, kept), most));
  if (state.wished > count || service.record.last_scaling().unplaced() > 0)
    context_.changed.insert(service.id);
  set_count(
    service,
    std::min(state.wished, std::max(count, fewest_awake(app.autoscale()))),
    state.load.figures);
}

size_t autoscale_handler::wished_for(const service_entry& service) const {
  const auto& app = service.record.target().app();
  auto found = services_.find(service.id);
  // The definition may have changed since the last round.
  if (found == services_.end() || !app.has_autoscale() || app.instances() == 0
      || app.instances() < found->second.known_count)
    return 0;
  return excess(std::min(found->second.wished, app.autoscale().max()),
                app.instances());
}

void autoscale_handler::take_placed(const demand_key& key, size_t instances) {
  auto& service = *context_.table.find(key.service);
  // A stable instance that a canary had gone ahead of is counted already.
  if (key.is_old && service.has_canary())
    instances = excess(instances, service.record.last_scaling().unplaced());
  instances
    = std::min({instances, wished_for(service),
                excess(all_instances_limit, context_.table.total().instances)});
  if (instances > 0) {
    auto& state = services_.at(service.id);
    auto before = service.target()->app().instances();
    state.known_count = before + static_cast<uint32_t>(instances);
    set_count(service, state.known_count, state.load.figures);
    // One decision may be placed in several rounds of offers.
    context_.table.edit(service, [&](ServiceRecord& record) {
      record.mutable_last_scaling()->set_from(
        std::min(state.planned_from, before));
    });
  }
  review_room(service);
}

bool autoscale_handler::review_room(service_entry& service) {
  const auto& last = service.record.last_scaling();
  if (last.unplaced() == 0)
    return false;
  // A count that a user has chosen is not the autoscaler's to give up.
  auto left = last.to() == service.target()->app().instances()
                ? excess(last.to(), count_placed(service))
                : 0;
  if (left >= last.unplaced())
    return context_.now - last.unplaced_since() >= room_timeout;
  context_.table.edit(service, [&](ServiceRecord& record) {
    record.mutable_last_scaling()->set_unplaced(static_cast<uint32_t>(left));
    record.mutable_last_scaling()->set_unplaced_since(context_.now);
  });
  return false;
}

void autoscale_handler::set_count(service_entry& service, uint32_t count,
                                  const std::string& reason) {
  auto before = service.target()->app().instances();
  if (count == before)
    return;
  announce(service, before, count, reason);
  context_.table.edit(service, [&](ServiceRecord& record) {
    set_instances(*record.mutable_target(), count);
    record.mutable_target()->set_scaled_at(context_.now);
    // The old version serves during a deployment, and after its rollback.
    if (const auto& old = record.original().app();
        old.has_autoscale() && old.instances() > 0
        && (context_.table.lock_of(service) != nullptr
            || service.old_spec() != nullptr))
      set_instances(*record.mutable_original(),
                    std::clamp(count, fewest_awake(old.autoscale()),
                               old.autoscale().max()));
    auto& last = *record.mutable_last_scaling();
    if (last.unplaced() == 0)
      last.set_unplaced_since(context_.now);
    last.set_unplaced(
      static_cast<uint32_t>(excess(last.unplaced() + count, before)));
    last.set_at(context_.now);
    last.set_from(before);
    last.set_to(count);
    last.set_reason(reason);
  });
  context_.changed.insert(service.id);
}

void autoscale_handler::take_use(const catalog::Report& report) {
  for (const auto& id : report.in_use()) {
    auto* service = context_.table.find(id);
    if (service == nullptr || !services_.contains(id))
      continue;
    services_.at(id).idle.note_use(context_.now);
    if (service->record.has_asleep_since())
      set_asleep(*service, false, "a request woke it");
  }
}

void autoscale_handler::review_sleep(service_entry& service,
                                     measured_service& state) {
  const auto& table = context_.table;
  if (service.record.has_asleep_since()) {
    state.idle = {};
    // A backup from its sleep says nothing about the time since.
    auto why = count_orphans(service) > 0 ? "it has orphans"
                                          : why_not_held(table, service.id);
    if (!why.empty())
      set_asleep(service, false, why);
  } else if (!may_sleep(service.target()->app())
             || awaits_adoption(table, service)) {
    state.idle = {};
  } else if (state.idle.review(context_, traffic_, service,
                               state.plan.needed)) {
    set_asleep(service, true, "it had no request for sleepAfter");
  }
}

void autoscale_handler::set_asleep(service_entry& service, bool is_asleep,
                                   const std::string& reason) {
  ScalingRecord made;
  made.set_at(context_.now);
  made.set_from(is_asleep ? service.target()->app().instances() : 0);
  made.set_to(is_asleep ? 0 : 1);
  made.set_reason(reason);
  announce(service, made.from(), made.to(), reason);
  context_.table.edit(service, [&](ServiceRecord& record) {
    set_instances(*record.mutable_target(), 1);
    record.mutable_target()->set_scaled_at(context_.now);
    *record.mutable_last_scaling() = made;
    if (is_asleep)
      record.set_asleep_since(context_.now);
    else
      record.clear_asleep_since();
  });
  services_.at(service.id).hold.clear();
  context_.changed.insert(service.id);
}

void autoscale_handler::announce(const service_entry& service, uint32_t before,
                                 uint32_t count, const std::string& reason) {
  context_.publish(events::autoscaled,
                   {{"appId", service.id},
                    {"from", before},
                    {"to", count},
                    {"reason", reason}},
                   "from " + std::to_string(before) + " to "
                     + std::to_string(count) + ": " + reason);
}

} // namespace agora::service
