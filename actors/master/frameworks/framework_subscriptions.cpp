// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/offer_preferences.hpp"
#include "actors/master/access/call_access.hpp"
#include "actors/master/access/framework_names.hpp"
#include "actors/master/frameworks/framework_desk.hpp"
#include "actors/master/frameworks/mesos_subscription.hpp"
#include "actors/master/offers/task_validator.hpp"
#include "runtime/contract/release_window.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/mesos_rules.hpp"
#include "storage/cluster/rules/nesting_rules.hpp"

#include <algorithm>

namespace agora {

// How framework_desk admits a scheduler, and takes what it says of its
// framework.

namespace {

/// What SUBSCRIBED tells clients to expect; sessions keep themselves alive.
constexpr double heartbeat_interval_seconds = 15;

std::vector<std::string>
strings_of(const google::protobuf::RepeatedPtrField<std::string>& list) {
  return {list.begin(), list.end()};
}

/// `Call` is SUBSCRIBE or UPDATE_FRAMEWORK.
template <class Call>
auto preferences_in(const Call& call, const master_settings& settings) {
  return read_offer_preferences(call.framework_info(), call.offer_constraints(),
                                settings.filter_gpu_resources,
                                !settings.no_revocable_offers);
}

/// @param resolved The call's info, with the framework's id if it has one.
template <class Call>
status validate_description(const Call& call, const v1::FrameworkInfo& resolved,
                            const master_context& context) {
  auto* known
    = context.state.find_framework(id_of<framework_id>(resolved.id()));
  if (auto bad = validate_framework(
        call.framework_info(), context.settings.roles_per_framework,
        known != nullptr ? roles_of(known->info) : std::vector<std::string>{}))
    return bad;
  auto preferences = preferences_in(call, context.settings);
  return preferences ? status{} : std::move(preferences.error());
}

/// A scheduler's subprocesses inherit its identity, and must not replace it.
status check_not_subprocess(const master_context& context,
                            const v1::FrameworkID& framework,
                            const v1::TaskID& task, uint64_t driver) {
  const auto* known
    = context.state.find_framework(id_of<framework_id>(framework));
  if (task.value().empty() || known == nullptr
      || !context.frameworks.connected(known->id)
      || known->lineage->scheduler_task().value() != task.value()
      || known->space.client.client() == driver)
    return {};
  return fail(errc::conflict,
              "another process of this task is the scheduler of framework "
                + framework.value());
}

} // namespace

void framework_desk::subscribe(call_origin from,
                               v1::scheduler::Call::Subscribe& call) {
  auto session = from.session;
  // A retry, whose answer is on its way: a second one would be another
  // framework.
  if (subscribing_.contains(session) || standbys_.has(session))
    return;
  if (auto software = context_.scheduler_software.find(session);
      software != context_.scheduler_software.end())
    if (auto refused = check_release(software->second))
      return refuse(session, text_of(refused), code_of(refused));
  auto& info = *call.mutable_framework_info();
  // An empty id means the same as none.
  if (info.has_id() && info.id().value().empty())
    info.clear_id();
  // Its first subscription was logged, or will be, and the answer was lost with
  // a session or a leader.
  if (!info.has_id() && from.driver != 0 && from.key.empty()) {
    for (auto& [other, driver] : subscribing_)
      if (driver == from.driver)
        return context_.out.close(
          session, fail(errc::conflict, "this driver subscribes already"));
    if (auto* known = subscribed_by(from.driver))
      info.mutable_id()->set_value(known->id.text());
  }
  adapt_mesos_info(context_.state, info);
  auto resolved = info;
  auto who = context_.principal_of(session);
  auto bad = check_chosen_names(context_.state, who, from.key, info);
  from.key = stored_key(context_.state, who, from.key, info);
  if (!bad)
    bad = resolve_framework_key(context_.state, from.key, resolved);
  if (auto denied = authorize_framework(
        who, context_.state.find_framework(id_of<framework_id>(resolved.id())),
        resolved)) {
    context_.audit_refusal(session, "subscribe", info.name(), denied);
    return refuse(session, text_of(denied), code_of(denied));
  }
  if (context_.settings.authority) {
    info.set_principal(resolved.principal());
    info.set_user(resolved.user());
  }
  // The driver dials again: the key is free when the last part has ended.
  if (const auto* keyed
      = context_.state.find_framework(id_of<framework_id>(resolved.id()));
      keyed != nullptr && keyed->is_ending() && !info.has_id()
      && !from.key.empty())
    return context_.out.close(
      session,
      fail(errc::conflict, "the key's last framework is still ending"));
  // A new framework would take the key from one whose tasks still run.
  if (!bad && !from.key.empty() && !resolved.has_id()
      && context_.may_recover_frameworks())
    return context_.out.close(
      session, fail(errc::conflict, "the master waits for its agents"));
  if (!bad)
    bad = validate_description(call, resolved, context_);
  if (!bad)
    bad = can_subscribe(context_.state, resolved);
  if (!bad)
    bad = check_scheduler_task(context_.state, resolved.id(),
                               call.scheduler_task().value());
  if (!bad)
    bad = check_not_subprocess(context_, resolved.id(), call.scheduler_task(),
                               from.driver);
  if (bad)
    return refuse(session, refusal_text(context_.state, resolved, bad));
  if (from.key.empty())
    return propose_subscription(from, call);
  if (auto refused = standbys_.add(from, std::move(call)))
    return refuse(session, text_of(refused), code_of(refused));
  promote_standbys();
}

void framework_desk::promote_standbys() {
  for (auto& promoted : standbys_.take_promoted())
    propose_subscription(promoted.from, promoted.call);
}

void framework_desk::propose_subscription(
  const call_origin& from, const v1::scheduler::Call::Subscribe& call) {
  auto session = from.session;
  cluster::Entry entry;
  auto& what = *entry.mutable_framework_subscribed();
  *what.mutable_info() = call.framework_info();
  if (!from.key.empty())
    what.set_key(from.key);
  if (!call.scheduler_task().value().empty())
    what.set_scheduler_task(call.scheduler_task().value());
  if (from.driver != 0) {
    what.set_driver(from.driver);
    what.set_returns(from.returns);
  }
  subscribing_.emplace(session, from.driver);
  context_.out.propose(
    std::move(entry),
    proposed_subscription{session, strings_of(call.suppressed_roles()),
                          *preferences_in(call, context_.settings)});
}

const framework_record* framework_desk::subscribed_by(uint64_t driver) const {
  const framework_record* found = nullptr;
  context_.state.for_each_framework([&](const framework_record& framework) {
    if (!framework.has_ended() && framework.space.has_client()
        && framework.space.client.client() == driver)
      found = &framework;
    return found == nullptr;
  });
  return found;
}

void framework_desk::update(const framework_id& framework,
                            const call_origin& from,
                            v1::scheduler::Call::UpdateFramework& call) {
  auto& info = *call.mutable_framework_info();
  if (!info.has_id())
    info.mutable_id()->set_value(framework.text());
  if (is_mesos_compatible(context_.state.find_framework(framework)->info))
    make_mesos_compatible(info);
  auto bad
    = authorize_framework(context_.principal_of(from.session),
                          context_.state.find_framework(framework), info);
  context_.audit_refusal(from.session, "update_framework", framework.text(),
                         bad);
  if (!bad)
    bad = validate_description(call, info, context_);
  if (!bad && info.id().value() != framework.text())
    bad = fail(errc::invalid_argument,
               "framework_info.id is that of another framework");
  if (!bad)
    bad = can_update(context_.state, info);
  if (bad)
    return context_.out.refuse_call(from, v1::scheduler::Call::UPDATE_FRAMEWORK,
                                    bad);
  cluster::Entry entry;
  *entry.mutable_framework_updated()->mutable_info() = info;
  context_.out.propose(
    std::move(entry),
    proposed_update{from, strings_of(call.suppressed_roles()),
                    *preferences_in(call, context_.settings)});
}

void framework_desk::revive(const framework_id& framework,
                            const v1::scheduler::Call::Revive& call) {
  gate_.pass(roles_revived{framework, strings_of(call.roles())});
}

void framework_desk::suppress(const framework_id& framework,
                              const v1::scheduler::Call::Suppress& call) {
  gate_.pass(roles_suppressed{framework, strings_of(call.roles())});
}

void framework_desk::send_subscribed(session_number session,
                                     const framework_record& record) {
  auto& event
    = context_.out.to_scheduler(session, v1::scheduler::Event::SUBSCRIBED);
  auto& note = *event.mutable_subscribed();
  note.mutable_framework_id()->set_value(record.id.text());
  note.set_heartbeat_interval_seconds(heartbeat_interval_seconds);
  if (!is_mesos_compatible(record.info)) {
    note.set_generation(context_.own_epoch.generation);
    note.set_reads_usage(true);
    note.set_pulls_images(true);
    note.set_changes_volumes(true);
    note.set_takes_demands(true);
  }
  auto& master = *note.mutable_master_info();
  auto& address = context_.settings.address;
  master.set_id(to_string(context_.own_epoch));
  master.set_ip(0);
  master.set_port(address.port);
  master.set_hostname(address.host);
  master.set_version(context_.settings.software);
  master.mutable_address()->set_hostname(address.host);
  master.mutable_address()->set_port(address.port);
  if (is_mesos_compatible(record.info)) {
    master.set_version(mesos_version);
    master.MergeFrom(context_.settings.mesos_info);
  }
  if (context_.settings.domain.has_fault_domain())
    *master.mutable_domain() = context_.settings.domain;
}

void framework_desk::subscription_applied(const applied_entry& applied,
                                          const proposed_subscription& why) {
  subscribing_.erase(why.session);
  standbys_.subscription_decided(why.session, !applied.rejected);
  if (applied.rejected)
    return refuse(why.session, text_of(applied.rejected),
                  code_of(applied.rejected));
  auto& framework = applied.subscribed->framework;
  auto* record = context_.state.find_framework(framework);
  auto older = context_.frameworks.connect(framework, why.session,
                                           applied.subscribed->incarnation);
  if (older)
    refuse(*older,
           is_mesos_compatible(record->info)
             ? framework_failed_over_text
             : "another scheduler has subscribed as framework "
                 + framework.text(),
           errc::stale_incarnation);
  offers_.return_framework(framework);
  send_subscribed(why.session, *record);
  operation_handler{context_}.resend(*record);
  send_updates(why.session, context_.backlog.begin(*record));
  if (record->is_long_lived() || is_mesos_compatible(record->info))
    standbys_.request_statuses(*record);
  silent_at_.erase(framework);
  if (record->lineage && !record->lineage->scheduler_task().value().empty())
    silent_at_.set(framework,
                   context_.now + standby_handler::heartbeat_timeout);
  gate_.pass(framework_active{framework, roles_of(record->info),
                              why.suppressed_roles, false, why.preferences});
  if (!context_.open_sessions.contains(why.session))
    session_lost(why.session, fail(errc::session_lost, "it ended at once"));
}

void framework_desk::update_applied(const applied_entry& applied,
                                    const proposed_update& why) {
  if (applied.rejected)
    return context_.out.refuse_call(
      why.from, v1::scheduler::Call::UPDATE_FRAMEWORK, applied.rejected);
  auto& framework = applied.subscribed->framework;
  auto* record = context_.state.find_framework(framework);
  if (is_mesos_compatible(record->info))
    context_.out.updated[why.from.session].emplace_back().set_call(
      why.from.number);
  if (!context_.frameworks.connected(framework))
    return;
  gate_.pass(framework_active{framework, roles_of(record->info),
                              why.suppressed_roles, true, why.preferences});
  if (is_mesos_compatible(record->info))
    offers_.rescind_for_quota(
      [&, roles = roles_of(record->info)](const outstanding_offer& offer) {
        return offer.framework == framework
               && !std::ranges::binary_search(roles, offer.role);
      });
}

} // namespace agora
