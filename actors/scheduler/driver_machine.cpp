// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"

#include "actors/scheduler/call_checks.hpp"
#include "actors/scheduler/managed_scheduler.hpp"
#include "actors/scheduler/offline_answers.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <utility>

namespace agora {

using v1::scheduler::Call;
using v1::scheduler::Event;

namespace {

void set_defaults(v1::FrameworkInfo& info,
                  const v1::FrameworkInfo& subscribed) {
  if (!info.has_user() && subscribed.has_user())
    info.set_user(subscribed.user());
  if (!info.has_failover_timeout())
    info.set_failover_timeout(
      static_cast<double>(default_failover_timeout.count()));
}

} // namespace

driver_machine::driver_machine(driver_options options)
  : options_(as_managed(std::move(options))),
    id_(id_of<framework_id>(options_.info.id())),
    watch_(options_.limits),
    offers_(options_.limits.tracked_offers),
    recent_(options_.limits.watched_tasks) {
  wishes_.info = std::move(options_.info);
  set_defaults(wishes_.info, {});
}

// -- the session --------------------------------------------------------------

void driver_machine::session_up(time_point now) {
  if (ended_)
    return;
  if (phase_ != phase::detached)
    session_down(now);
  subscribe(now);
}

void driver_machine::subscribe(time_point now) {
  phase_ = phase::subscribing;
  waiting_since_.reset();
  leaderless_ = false;
  subscribe_deadline_ = now + options_.limits.subscribe_timeout;
  updates_.clear();
  sent_calls_ = 0;
  Call call;
  call.set_type(Call::SUBSCRIBE);
  auto& content = *call.mutable_subscribe();
  *content.mutable_framework_info() = wishes_.info;
  if (!id_.empty())
    content.mutable_framework_info()->mutable_id()->set_value(id_.text());
  content.mutable_suppressed_roles()->Assign(wishes_.suppressed.begin(),
                                             wishes_.suppressed.end());
  if (wishes_.constraints)
    *content.mutable_offer_constraints() = *wishes_.constraints;
  if (options_.managed)
    content.mutable_scheduler_task()->set_value(options_.managed->task);
  send(std::move(call));
}

void driver_machine::session_down(time_point) {
  if (ended_ || phase_ == phase::detached)
    return;
  phase_ = phase::detached;
  subscribe_deadline_.reset();
  close_.reset();
  granted_ = scheduler_role::kind::disconnected;
  new_role_.emplace();
  next_heartbeat_.reset();
  heartbeat_due_ = false;
  watch_.stop();
  void_offers();
  // What the session did not take any more.
  for (auto& call : std::exchange(calls_, {})) {
    // It keeps its place behind the messages for its executor.
    if (call.type() == Call::SHUTDOWN
        && queue_.size() < options_.limits.queued_calls)
      recent_.forget(call.shutdown().agent_id(), call.shutdown().executor_id());
    if (call.type() != Call::SUBSCRIBE && !is_remembered(call))
      keep(std::move(call));
  }
}

void driver_machine::void_offers() {
  for (auto& offer : offers_.session_lost()) {
    v1::OfferID id;
    id.set_value(offer.text());
    events_.push_back(rescind_offline(id));
  }
}

void driver_machine::leaderless(size_t sessions, time_point now) {
  leaderless_ = sessions != 0 && phase_ == phase::detached;
  if (leaderless_ && !waiting_since_)
    waiting_since_ = now;
}

void driver_machine::dial_failed(status reason, time_point now) {
  if (!waiting_since_)
    waiting_since_ = now;
  if (auto at = give_up_at(); at && (now >= *at || is_access_refusal(reason)))
    end(std::move(reason));
}

std::optional<driver_machine::time_point> driver_machine::give_up_at() const {
  if (was_subscribed_ || options_.give_up_after.count() == 0 || !waiting_since_)
    return std::nullopt;
  return *waiting_since_ + options_.give_up_after;
}

// -- events of the master -----------------------------------------------------

void driver_machine::receive(Event event, time_point now) {
  if (ended_)
    return;
  master_heard_ = now;
  if (event.type() == Event::ERROR)
    return on_error(event);
  if (event.type() == Event::SUBSCRIBED) {
    if (phase_ == phase::subscribing)
      on_subscribed(event, now);
    return;
  }
  if (phase_ != phase::subscribed)
    return;
  recent_.master_heard(now);
  switch (event.type()) {
    case Event::UNKNOWN:
      return;
    case Event::HEARTBEAT: // The session watches over the master's life.
      if (!options_.managed)
        return;
      break;
    case Event::OFFERS:
      for (auto& call : offers_.offered(*event.mutable_offers(), now))
        send(std::move(call));
      if (event.offers().offers().empty())
        return;
      break;
    case Event::RESCIND:
      offers_.gone(id_of<offer_id>(event.rescind().offer_id()));
      break;
    case Event::UPDATE:
      heard_of(event.update().status());
      break;
    default:
      break;
  }
  events_.push_back(std::move(event));
}

void driver_machine::on_subscribed(const Event& event, time_point now) {
  auto id = id_of<framework_id>(event.subscribed().framework_id());
  if (id.empty() || (!id_.empty() && id != id_))
    return end(fail(errc::conflict, "the master subscribed framework \""
                                      + id.text() + "\" instead of \""
                                      + id_.text() + "\""));
  if (end_if_restored(event.subscribed().master_info()))
    return;
  // The master answers only the heartbeats of a scheduler that has a key or
  // names its task.
  if (!options_.key.empty()
      || (options_.managed && !options_.managed->task.empty()))
    next_heartbeat_ = now + options_.limits.heartbeat_interval;
  new_role_ = {scheduler_role::kind::active};
  id_ = id;
  phase_ = phase::subscribed;
  was_subscribed_ = true;
  subscribe_deadline_.reset();
  events_.push_back(event);
  watch_.begin(now);
  send_waiting(now);
  repeat_demands();
  tick(now);
}

void driver_machine::send_waiting(time_point now) {
  if (teardown_deadline_) {
    queue_.clear();
    send(calls::teardown());
    return;
  }
  if (auto roles = std::exchange(revive_, {}); !roles.empty())
    send(calls::revive({roles.begin(), roles.end()}));
  for (auto& [task, kill] : kills_)
    send(kill);
  for (auto& call : recent_.take(now))
    pass(std::move(call));
  for (auto& call : std::exchange(queue_, {}))
    pass(std::move(call));
}

void driver_machine::on_error(const Event& event) {
  // After a TEARDOWN, this is how a master that lost its answer on the way
  // says that the framework is gone.
  if (teardown_deadline_ && phase_ != phase::detached)
    return end({});
  events_.push_back(event);
  end(fail(errc::conflict,
           "the master ended the subscription: " + event.error().message()));
}

void driver_machine::end(status reason) {
  if (ended_)
    return;
  ended_ = true;
  end_reason_ = std::move(reason);
}

// -- calls of the scheduler ---------------------------------------------------

status driver_machine::call(Call call, time_point now) {
  if (ended_ || teardown_deadline_)
    return fail(errc::shutting_down, "the framework is being torn down");
  if (call.has_update_framework())
    set_defaults(*call.mutable_update_framework()->mutable_framework_info(),
                 wishes_.info);
  if (options_.managed)
    replace_default_role(call, options_.managed->role);
  if (auto bad = check_call(call, options_.limits.call_bytes))
    return bad;
  if (call.type() == Call::TEARDOWN)
    return teardown(now);
  if (call.type() == Call::SET_DEMANDS)
    return set_demands(std::move(call));

  remember(call, now);
  if (phase_ != phase::subscribed)
    return keep(std::move(call));
  pass(std::move(call));
  return {};
}

status driver_machine::teardown(time_point now) {
  if ((id_.empty() && phase_ == phase::detached)
      || granted_ == scheduler_role::kind::standby) {
    end({});
    return {};
  }
  teardown_deadline_ = now + options_.limits.teardown_timeout;
  queue_.clear();
  if (phase_ == phase::subscribed)
    send(calls::teardown());
  return {};
}

// -- outputs ------------------------------------------------------------------

std::vector<Call> driver_machine::take_calls() {
  return std::exchange(calls_, {});
}

std::vector<Event> driver_machine::take_events() {
  return std::exchange(events_, {});
}

std::optional<status> driver_machine::take_close() {
  return std::exchange(close_, std::nullopt);
}

bool driver_machine::partition_aware() const {
  return is_capable(wishes_.info,
                    v1::FrameworkInfo::Capability::PARTITION_AWARE);
}

std::vector<std::string> driver_machine::roles() const {
  return roles_of(wishes_.info);
}

} // namespace agora
