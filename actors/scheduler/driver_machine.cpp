// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"

#include "actors/scheduler/call_checks.hpp"
#include "actors/scheduler/managed_scheduler.hpp"
#include "actors/scheduler/offline_answers.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>

namespace agora {

using google::protobuf::util::MessageDifferencer;
using v1::scheduler::Call;
using v1::scheduler::Event;

namespace {

/// Updates that may be refused yet, in a session; a framework sends few.
constexpr size_t kept_updates = 16;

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
    case Event::DEMANDS:
      if (!std::exchange(takes_demands_, true))
        repeat_demands();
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
  if (end_if_restored(event.subscribed().master_info())
      || (!options_.key.empty() && !begin_keyed(id, now)))
    return;
  // The master answers only the heartbeats of a scheduler that names its task.
  if (options_.managed && !options_.managed->task.empty())
    next_heartbeat_ = now + options_.limits.heartbeat_interval;
  new_role_ = {scheduler_role::kind::active};
  id_ = id;
  phase_ = phase::subscribed;
  was_subscribed_ = true;
  subscribe_deadline_.reset();
  events_.push_back(event);
  watch_.begin(now);
  takes_demands_ = event.subscribed().takes_demands();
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

void driver_machine::refused(const session::CallRefused& call) {
  if (call.type() == Call::TEARDOWN && teardown_deadline_)
    return end(
      fail(errc::conflict, "the master refused the TEARDOWN: " + call.text()));
  auto update = std::find_if(updates_.begin(), updates_.end(),
                             [&](const sent_update& sent) {
                               return sent.call == call.call();
                             });
  if (update == updates_.end())
    return;
  auto later = std::next(update);
  (later == updates_.end() ? wishes_ : later->otherwise)
    = std::move(update->otherwise);
  updates_.erase(update);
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

void driver_machine::remember(const Call& call, time_point now) {
  auto named = [this](auto& list) {
    return list.empty() ? roles()
                        : std::vector<std::string>{list.begin(), list.end()};
  };
  if (call.type() == Call::SUPPRESS) {
    for (auto& role : named(call.suppress().roles())) {
      wishes_.suppressed.insert(role);
      for (auto& update : updates_)
        update.otherwise.suppressed.insert(role);
      revive_.erase(role);
    }
  } else if (call.type() == Call::REVIVE) {
    auto revived = named(call.revive().roles());
    offers_.revived(revived);
    for (auto& role : revived) {
      wishes_.suppressed.erase(role);
      for (auto& update : updates_)
        update.otherwise.suppressed.erase(role);
    }
  } else if (call.type() == Call::DECLINE) {
    offers_.declined(call.decline(), now);
  } else if (call.type() == Call::UPDATE_FRAMEWORK) {
    if (phase_ == phase::subscribed) {
      if (updates_.size() == kept_updates)
        updates_.pop_front();
      // It is sent next, see call().
      updates_.push_back({sent_calls_ + 1, wishes_});
    }
    auto& update = call.update_framework();
    wishes_.info = update.framework_info();
    wishes_.suppressed
      = {update.suppressed_roles().begin(), update.suppressed_roles().end()};
    wishes_.constraints.reset();
    if (update.has_offer_constraints())
      wishes_.constraints = update.offer_constraints();
  }
}

status driver_machine::keep(Call call) {
  switch (call.type()) {
    case Call::SUPPRESS:
    case Call::UPDATE_FRAMEWORK: // The next SUBSCRIBE says it.
    case Call::DECLINE:
    case Call::ACCEPT_INVERSE_OFFERS:
    case Call::DECLINE_INVERSE_OFFERS: // Of offers that are void.
    case Call::WATCH_FRAMEWORKS: // It would have ended with the subscription.
    case Call::READ_USAGE:
    case Call::SET_DEMANDS:
    case Call::LIST_AGENTS:
    case Call::LIST_ORPHANS:
    case Call::WRITE_FILES: // Their sender repeats them until it has an answer.
    case Call::TEARDOWN:    // Sent again until it is confirmed.
      return {};
    case Call::REVIVE:
      for (auto& role : call.revive().roles())
        revive_.insert(role);
      if (call.revive().roles().empty())
        for (auto& role : roles())
          revive_.insert(role);
      return {};
    case Call::ACCEPT:
      for (auto& event : refuse_offline(call.accept(), partition_aware())) {
        if (event.type() == Event::UPDATE)
          heard_of(event.update().status());
        events_.push_back(std::move(event));
      }
      return {};
    case Call::KILL:
      // As many as there are tasks, whatever else waits.
      if (remember_kill(call))
        return {};
      break;
    case Call::RECONCILE:
      // Who gets no answer asks again; the next master needs to hear it once.
      if (std::any_of(queue_.begin(), queue_.end(), [&](const Call& waiting) {
            return waiting.type() == Call::RECONCILE
                   && MessageDifferencer::Equals(waiting, call);
          }))
        return {};
      break;
    default:
      break;
  }
  if (!was_subscribed_ && id_.empty())
    return fail(errc::not_found,
                "there is no subscription yet: " + Call::Type_Name(call.type())
                  + " makes no sense before SUBSCRIBED");
  if (queue_.size() >= options_.limits.queued_calls)
    return fail(errc::limit_reached, std::to_string(queue_.size())
                                       + " calls wait for a master already");
  queue_.push_back(std::move(call));
  return {};
}

void driver_machine::pass(Call call) {
  if (call.type() == Call::ACCEPT && !takes_demands_)
    for (auto& event : refuse_unsupported(*call.mutable_accept()))
      events_.push_back(std::move(event));
  if (call.type() == Call::ACCEPT)
    note_accept(call.accept());
  if (call.type() != Call::KILL || !remember_kill(call))
    recent_.add(call);
  // The next leader is asked too, should this one fail before it answers.
  if (call.type() == Call::RECONCILE && call.reconcile().tasks().empty())
    watch_.asked_for_all();
  for (const auto& asked : call.reconcile().tasks())
    if (auto task = id_of<task_id>(asked.task_id()); !watch_.has(task))
      watch_.launched(task, id_of<agent_id>(asked.agent_id()));
  send(std::move(call));
}

bool driver_machine::remember_kill(const Call& call) {
  auto task = id_of<task_id>(call.kill().task_id());
  if (!watch_.has(task))
    return false;
  recent_.forget(call.kill().task_id());
  kills_.insert_or_assign(std::move(task), call);
  return true;
}

bool driver_machine::is_remembered(const Call& call) const {
  return recent_.contains(call)
         || (call.type() == Call::KILL
             && kills_.contains(id_of<task_id>(call.kill().task_id())));
}

void driver_machine::heard_of(const v1::TaskStatus& news) {
  watch_.updated(news);
  if (calls::is_terminal(news.state()) || news.state() == v1::TASK_UNKNOWN) {
    kills_.erase(id_of<task_id>(news.task_id()));
    recent_.forget(news.task_id());
  }
}

void driver_machine::note_accept(const Call::Accept& accept) {
  for (auto& offer : accept.offer_ids())
    offers_.gone(id_of<offer_id>(offer));
  auto watch = [this](const v1::TaskInfo& task,
                      const v1::ExecutorInfo& executor) {
    recent_.forget(task.task_id());
    recent_.forget(task.agent_id(), executor.executor_id());
    watch_.launched(id_of<task_id>(task.task_id()),
                    id_of<agent_id>(task.agent_id()));
  };
  for (auto& operation : accept.operations()) {
    for (auto& task : operation.launch().task_infos())
      watch(task, task.executor());
    for (auto& task : operation.launch_group().task_group().tasks())
      watch(task, operation.launch_group().executor());
  }
}

std::optional<Call>
driver_machine::acknowledgement_of(const Event& event) const {
  if (options_.explicit_acknowledgements)
    return std::nullopt;
  if (event.type() == Event::UPDATE && !event.update().status().uuid().empty())
    return calls::acknowledge(event.update().status());
  if (event.type() == Event::UPDATE_OPERATION_STATUS
      && !event.update_operation_status().status().uuid().value().empty())
    return calls::acknowledge(event.update_operation_status().status());
  return std::nullopt;
}

void driver_machine::acknowledge(Call acknowledgement) {
  if (ended_ || teardown_deadline_)
    return;
  if (phase_ == phase::subscribed)
    send(std::move(acknowledgement));
  else
    keep(std::move(acknowledgement));
}

void driver_machine::send(Call call) {
  if (!id_.empty())
    call.mutable_framework_id()->set_value(id_.text());
  calls_.push_back(std::move(call));
  ++sent_calls_;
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
