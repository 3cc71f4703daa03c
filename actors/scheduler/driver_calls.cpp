// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"
#include "actors/scheduler/offline_answers.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

// What the driver machine remembers of a scheduler's calls, so that they
// survive the loss of a master.

namespace agora {

using google::protobuf::util::MessageDifferencer;
using v1::scheduler::Call;
using v1::scheduler::Event;

/// Updates that may be refused yet, in a session; a framework sends few.
constexpr size_t kept_updates = 16;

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
    case Call::GROW_VOLUME:
    case Call::PULL_IMAGE:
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
  auto watch
    = [this](const v1::TaskInfo& task, const v1::ExecutorInfo& executor) {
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

} // namespace agora
