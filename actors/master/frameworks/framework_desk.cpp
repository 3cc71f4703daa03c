// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/frameworks/framework_desk.hpp"

#include "actors/master/frameworks/mesos_subscription.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/mesos_rules.hpp"

#include <algorithm>

namespace agora {

namespace {

/// How long a new leader waits for a managed scheduler before its parent hears
/// that it is disconnected.
constexpr std::chrono::seconds managed_return_timeout{5};

/// Until the failover timeout of a parent is looked at again.
constexpr std::chrono::minutes parent_recheck{1};

std::chrono::nanoseconds failover_timeout(const framework_record& framework) {
  return std::chrono::nanoseconds{
    static_cast<int64_t>(framework.info.failover_timeout() * 1e9)};
}

} // namespace

framework_desk::framework_desk(master_context& context, offer_desk& offers)
  : context_(context), offers_(offers) {
  // nop
}

offer_book::time_point
framework_desk::end_of(const framework_record& framework) const {
  auto away = framework.connected()
                ? context_.wall
                : from_nanoseconds(framework.state_since_ns);
  // The log's time never goes back. If it is ahead, its clock was wrong once.
  auto passed = std::max(context_.wall - away, wall_time::duration{0});
  auto left = failover_timeout(framework) - passed;
  return context_.now
         + std::max<std::chrono::nanoseconds>(left, std::chrono::seconds{0});
}

void framework_desk::begin() {
  auto patience = context_.now + context_.settings.framework_reattach_timeout;
  context_.state.for_each_framework([&](const framework_record& framework) {
    if (framework.lineage && framework.connected())
      silent_at_.set(framework.id, context_.now + managed_return_timeout);
    if (!framework.has_ended())
      context_.frameworks.awaited.set(framework.id,
                                      std::max(end_of(framework), patience));
    return true;
  });
}

void framework_desk::refuse(session_number session, std::string text,
                            errc code) {
  auto reason = fail(code, text);
  context_.out.to_scheduler(session, v1::scheduler::Event::ERROR)
    .mutable_error()
    ->set_message(std::move(text));
  context_.out.close(session, std::move(reason));
}

void framework_desk::heartbeat(session_number session) {
  auto framework = context_.frameworks.framework_of(session);
  if (!framework || !silent_at_.contains(*framework))
    return standbys_.heartbeat(session);
  silent_at_.set(*framework, context_.now + standby_handler::heartbeat_timeout);
  context_.out.to_scheduler(session, v1::scheduler::Event::HEARTBEAT);
}

void framework_desk::disconnect_silent() {
  for (auto& framework : silent_at_.take_due(context_.now)) {
    const auto* record = context_.state.find_framework(framework);
    if (auto session = context_.frameworks.session_of(framework)) {
      auto reason = fail(errc::timeout, "the scheduler sends no heartbeats");
      context_.out.close(*session, reason);
      session_lost(*session, reason);
    } else if (record != nullptr && record->connected()) {
      propose_disconnection(framework, record->incarnation);
    }
  }
}

void framework_desk::propose_disconnection(const framework_id& framework,
                                           uint64_t incarnation) {
  cluster::Entry entry;
  auto& lost = *entry.mutable_framework_disconnected();
  lost.mutable_framework_id()->set_value(framework.text());
  lost.set_incarnation(incarnation);
  context_.out.propose(std::move(entry));
}

void framework_desk::session_lost(session_number session,
                                  const status& reason) {
  standbys_.session_lost(session);
  auto framework = context_.frameworks.framework_of(session);
  if (!framework)
    return;
  if (code_of(reason) == errc::limit_reached)
    turned_away_.insert(*framework);
  auto incarnation = context_.frameworks.incarnation_of(*framework);
  context_.frameworks.disconnect(*framework, context_.now);
  context_.backlog.end(*framework);
  offers_.return_framework(*framework);
  context_.out.allocate(framework_inactive{*framework});
  silent_at_.erase(*framework);
  propose_disconnection(*framework, incarnation);
}

void framework_desk::disconnection_applied(const framework_id& framework) {
  auto turned_away = turned_away_.erase(framework) > 0;
  auto* record = context_.state.find_framework(framework);
  if (record == nullptr || record->has_ended()
      || context_.frameworks.connected(framework))
    return;
  auto deadline = end_of(*record);
  if (turned_away)
    deadline = std::max(
      deadline, context_.now + context_.settings.framework_reattach_timeout);
  context_.frameworks.awaited.set(framework, deadline);
}

void framework_desk::end_overdue() {
  for (auto& framework : context_.frameworks.awaited.take_due(context_.now)) {
    auto* record = context_.state.find_framework(framework);
    // A managed framework waits for its next scheduler for as long as it takes.
    if (record == nullptr || record->has_ended() || record->lineage)
      continue;
    // It was connected to an earlier leader, and never came to this one.
    if (record->connected())
      propose_disconnection(framework, record->incarnation);
    // Its end would take the schedulers of its children with it.
    if (!record->children.empty()) {
      context_.frameworks.awaited.set(framework, context_.now + parent_recheck);
      continue;
    }
    cluster::Entry entry;
    auto& end = *entry.mutable_framework_ended();
    end.mutable_framework_id()->set_value(framework.text());
    end.set_reason("its scheduler was away for longer than the failover "
                   "timeout");
    end.set_disconnected_incarnation(record->incarnation);
    context_.out.propose(std::move(entry));
  }
}

void framework_desk::send_updates(session_number session,
                                  std::vector<v1::TaskStatus> statuses) {
  for (auto& news : statuses) {
    auto& event
      = context_.out.to_scheduler(session, v1::scheduler::Event::UPDATE);
    *event.mutable_update()->mutable_status() = std::move(news);
  }
}

void framework_desk::acknowledged(const task_key& task) {
  auto session = context_.frameworks.session_of(task.framework);
  auto* record = context_.state.find_framework(task.framework);
  if (session && record != nullptr)
    send_updates(*session, context_.backlog.acknowledged(*record, task.task));
}

void framework_desk::dismiss(const framework_end& end) {
  turned_away_.erase(end.framework);
  silent_at_.erase(end.framework);
  context_.backlog.end(end.framework);
  // In parts, like its tasks: it may have an offer of every agent.
  offers_.return_framework(end.framework,
                           context_.state.limits().ended_per_entry);
  auto holder = context_.frameworks.session_of(end.framework);
  context_.frameworks.forget(end.framework);
  auto* record = context_.state.find_framework(end.framework);
  auto schedulers = standbys_.dismiss(record != nullptr ? record->key : "");
  if (holder)
    schedulers.push_back(*holder);
  for (auto session : schedulers)
    refuse(session,
           record != nullptr && is_mesos_compatible(record->info)
             ? framework_removed_text
             : "framework " + end.framework.text() + codes::framework_ended_mark
                 + ": " + end.reason,
           errc::conflict);
}

void framework_desk::applied(const applied_entry& what,
                             const proposal_context& why) {
  teardowns_.applied(what, why);
  if (const auto* subscription = std::get_if<proposed_subscription>(&why))
    subscription_applied(what, *subscription);
  if (const auto* updated = std::get_if<proposed_update>(&why))
    update_applied(what, *updated);
  for (const auto& done : what.acknowledged)
    acknowledged(done.key);
  if (what.disconnected)
    disconnection_applied(*what.disconnected);
  if (what.ending)
    dismiss(*what.ending);
  if (what.ended) {
    dismiss(*what.ended);
    offers_.return_framework(what.ended->framework);
    context_.out.allocate(framework_removed{what.ended->framework});
  }
}

} // namespace agora
