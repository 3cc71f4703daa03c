// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/service_machine.hpp"

#include "actors/frameworks/service/balancing/answer_judge.hpp"
#include "actors/frameworks/service/balancing/key_checks.hpp"
#include "actors/frameworks/service/canary/release_warnings.hpp"
#include "actors/frameworks/service/deployment/crash_watch.hpp"
#include "actors/frameworks/service/deployment/preemption_handler.hpp"
#include "actors/frameworks/service/deployment/primary_handler.hpp"
#include "actors/frameworks/service/deployment/restore_planner.hpp"
#include "actors/frameworks/service/deployment/trial_handler.hpp"
#include "actors/frameworks/service/deployment/unreachable_planner.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/model/service_kind.hpp"
#include "actors/frameworks/service/projects/bind_history.hpp"
#include "actors/frameworks/service/state/missing_agents.hpp"
#include "actors/frameworks/service/state/restart_rules.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/messaging/address.hpp"

#include <algorithm>
#include <bit>

namespace agora::service {

namespace {

constexpr timestamp drain_repeat_timeout = 1'000;
constexpr timestamp held_release_pause = 200;

} // namespace

service_machine::service_machine(uint64_t seed, service_scope scope,
                                 std::chrono::milliseconds drain_timeout,
                                 master_source masters,
                                 purge_watch::retained_source retained)
  : service_parts(seed, std::move(scope)),
    masters_(std::move(masters)),
    purges_(context, std::move(retained)) {
  context.drain_timeout = drain_timeout.count();
}

void service_machine::subscribed(const v1::scheduler::Event::Subscribed& what) {
  const auto& master = what.master_info();
  context.framework_id = what.framework_id().value();
  orphans.subscribed(what.generation());
  launches.subscribed();
  reservations.retry_growth();
  context.home_region = master.domain().fault_domain().region().name();
  // The masters that this process was told of may all have been replaced.
  auto leader = to_string(
    node_address{master.hostname(), static_cast<uint16_t>(master.port())});
  context.masters = [known = masters_, leader, has_port = master.port() != 0] {
    auto all = known ? known() : std::vector<std::string>{};
    if (std::ranges::count(all, leader) == 0 && has_port)
      all.push_back(leader);
    return join_words(all, ",");
  };
  if (has_begun_)
    resume();
}

void service_machine::disconnected() {
  frameworks.disconnected();
  balancers.suspend();
}

status service_machine::load(const std::string& key, const std::string& value) {
  if (kit::requirements::has_key(key))
    return context.table.requirements.load(key);
  if (cluster_network.load(key, value))
    return {};
  if (key.starts_with(receipt_table::prefix))
    return receipts.load(key, value);
  if (key.starts_with(release_table::prefix))
    return releases.load(value);
  if (key.starts_with(variable_table::prefix))
    return variables.load(value);
  return key.starts_with(claim_store::prefix) ? claims.load(value)
                                              : context.table.load(key, value);
}

void service_machine::begin() {
  has_begun_ = true;
  context.table.finish_loading();
  for (const auto& entry : context.table.services)
    context.changed.insert(entry.first);
  orphans.resume();
  deployments.resume();
  reservations.resume();
  releases.resume();
  resume();
}

void service_machine::resume() {
  frameworks.subscribed();
  balancers.resume();
  // Claims are not probed while there is no master.
  for (const auto& [id, service] : context.table.services)
    if (service.last_spec().app().has_primary())
      context.changed.insert(id);
  drains.resubscribed();
  drains_repeated_by_ = context.now + drain_repeat_timeout;
  instances.resume();
  reservations.review_transfers();
}

void service_machine::handle(const v1::scheduler::Event& event) {
  if (orphans.take_event(event))
    return;
  drains.take_event(event);
  if (event.rescind_inverse_offer().inverse_offer_id().value().starts_with(
        volume_offer_prefix))
    reservations.review_transfers();
  if (event.type() == v1::scheduler::Event::DEMANDS)
    launches.take_statuses(event.demands());
  if (event.has_preemption())
    take_preemption(context, instances, event.preemption());
  if (event.has_frameworks())
    take_report(event.frameworks());
  if (event.has_child_result())
    frameworks.take_result(event.child_result());
  if (event.has_usage()) {
    scaler.take_usage(event.usage());
    listeners.take(event.usage());
    copies.take(event.usage());
    unkept.take(event.usage());
  }
  if (event.has_agents())
    agents.take_page(event.agents());
  if (event.has_files_written()) {
    files.take_result(event.files_written());
    take_trial_answer(context, event.files_written());
    take_claim_answer(context, event.files_written());
  }
  if (event.has_image_pull())
    pulls.take_result(event.image_pull());
  if (event.has_volume_grown())
    reservations.take_growth(event.volume_grown());
  if (event.has_update_operation_status())
    reservations.take_status(event.update_operation_status().status());
  if (event.type() == v1::scheduler::Event::UPDATE
      && !reservations.take_update(event.update().status())
      && !orphans.defer(event.update().status())) {
    // Planning walks all of a service's instances, so a large one is planned
    // once for the updates of some milliseconds.
    constexpr size_t instances_per_millisecond = 250;
    if (const auto* service = instances.take_update(event.update().status())) {
      auto grid = static_cast<timestamp>(
        std::bit_ceil(service->instances.size() / instances_per_millisecond));
      wakeups_.emplace((context.now + grid - 1) / grid * grid, service->id);
    }
  } else if (event.type() == v1::scheduler::Event::OFFERS) {
    agents.take_offers(event.offers());
    settle();
    for (const auto& [key, count] : launches.take_offers(event.offers()))
      scaler.take_placed(key, count);
  }
}

void service_machine::take_report(
  const v1::scheduler::Event::Frameworks& report) {
  frameworks.take_report(report);
  if (context.table.scope.is_root && directory.take_report(report))
    publisher.publish_tenants(directory.tenants());
  auto changed = directory.take_changed_facts();
  if (has_facts())
    publisher.publish_facts(report.ends_snapshot() ? all_facts()
                                                   : std::move(changed));
}

catalog::Facts service_parts::all_facts() const {
  auto all = directory.placements().facts();
  claims.add_all(all);
  all.set_masters(context.masters());
  all.set_root_id(context.framework_id);
  return all;
}

void service_machine::settle() {
  while (!wakeups_.empty() && wakeups_.begin()->first <= context.now)
    context.changed.insert(wakeups_.extract(wakeups_.begin()).value().second);
  if (drains_repeated_by_ && *drains_repeated_by_ <= context.now) {
    drains_repeated_by_.reset();
    drains.end_unconfirmed();
  }
  instances.reconcile_if_due();
  orphans.ask_if_due();
  if (!orphans.is_recovering())
    frameworks.define_lost_tenants();
  balancers.expire();
  purges_.run_if_due();
  reservations.ask_if_due();
  scaler.run_if_due();
  listeners.ask_if_due();
  do {
    // They stay out of `changed`, or two that list each other would loop.
    std::set<std::string> readers;
    while (!context.changed.empty()) {
      auto id = context.changed.extract(context.changed.begin());
      if (auto* service = context.table.find(id.value()))
        converge(*service);
      preparations.review_backups(id.value());
      releases.review(id.value());
      publisher.publish(id.value());
      cluster_network.publish(id.value());
      readers.merge(files.readers_of(id.value()));
    }
    for (const auto& id : readers)
      if (auto* service = context.table.find(id))
        converge(*service);
    deployments.advance();
    // Verdicts need the plans of all services that have changed.
    if (context.changed.empty() && !orphans.is_recovering())
      releases.run_if_due();
  } while (!context.changed.empty());
  context.table.requirements.erase_unused();
  agents.ask_if_due();
  unkept.ask_if_due();
  if (!orphans.is_recovering() && !releases.has_unsent_jobs())
    preparations.ask_if_due();
}

rollout_plan service_parts::plan_of(const service_entry& service) const {
  return plan_service(goal_of(context.table, service, context.now), service,
                      context.now);
}

void service_parts::add_advice(service_change& change) const {
  change.advise = [this](const service_change& prepared, findings& found) {
    warn_of_releases(context.table, traffic, prepared, found);
    check_balancer_keys(context.table, balancers, prepared.services, found);
    unkept.check_change(prepared, found);
  };
}

timestamp service_parts::delayed_until(const service_entry& service) const {
  const auto* spec = context.table.effective_spec(service);
  return spec != nullptr && spec->config() == service.failure.config()
           ? service.failure.delayed_until()
           : 0;
}

void service_machine::wake(const service_entry& service,
                           std::optional<timestamp> at) {
  if (at)
    wakeups_.emplace(*at, service.id);
}

/// Moves a service towards its goal, in four stages:
///
/// 1. Holds come first, because they change what the goal is computed from: an
///    adoption, a canary's verdict and a framework's end may each replace the
///    definition.
/// 2. The goal is computed once, so that kills and launches agree on it.
/// 3. The plan is complete before anything is done about it.
/// 4. Effects come last. Each one that changes an instance marks the service as
///    changed, so settle() plans it again until nothing is left to do.
void service_machine::converge(service_entry& service) {
  context.table.note_requirements(service);
  preparations.review(service);
  // Connections follow the primary even while the service is on hold.
  if (!balancers.is_suspended())
    wake(service, review_claims(context, service));
  if (orphans.is_recovering())
    return;
  auto allowed = review_holds(service);
  if (!allowed) {
    launches.set_demands(service.id, {}, 0, 0);
    return follow_instances(service);
  }
  auto proceeds = allowed == clearance::proceed;

  auto goal = goal_of(context.table, service, context.now);
  auto unreachable = plan_expunges(context.table, goal, service, context.now);
  wake(service, unreachable.next);
  for (const auto& id : unreachable.expunge)
    instances.expunge(service, id);
  // Their places are vacant now, which the next pass has in its goal.
  if (!unreachable.expunge.empty())
    return;

  auto plan = proceeds ? plan_service(goal, service, context.now)
                       : rollout_plan{.converged = allowed == clearance::ended};
  if (service.copies.holds_release
      || !awaited_start(context.table, service).empty()) {
    plan.launch = 0;
    plan.kill.clear();
    wake(service, (context.now / held_release_pause + 1) * held_release_pause);
  }
  wake(service,
       pulls.hold_kills(service, goal, plan, !balancers.is_suspended()));
  auto wish = limit_launches(service, goal, plan);

  for (const auto& id : plan.kill)
    instances.stop(service, id);
  launches.set_demands(service.id, goal, plan.launch, plan.heal, wish);
  wake(service, review_trials(context, service));
  wake(service, reservations.review_growth(service));
  if (proceeds)
    wake(service, review_crash(context, service, plan.wanted));
  follow_instances(service);
  conclude(service, plan, proceeds);
}

/// @returns nothing while a restore holds the service.
std::optional<service_machine::clearance>
service_machine::review_holds(service_entry& service) {
  scaler.review(service);
  listeners.review(service);
  unkept.review(service);
  wake(service, review_answers(context, balancers, service));
  // An agent shuts down whether the service is on hold or not.
  wake(service, drains.leave_before_shutdown(service));
  wake(service, moves.review(service));
  wake(service, rebalances.review(service));
  if (adoptions.review(service))
    return std::nullopt;
  sizes.review(service);
  wake(service, canaries.review(
                  service, !balancers.is_suspended(),
                  service.has_canary() ? launches.explain({service.id}) : ""));
  auto verdict = frameworks.review(service);
  wake(service, verdict.next);
  // The definition is settled now, and gives a daemon app its agents.
  agents.review(service, context.table.effective_spec(service));
  forget_ends_at_zero(context.table, service);
  wake(service,
       copies.review(service, unfinished_spec(releases.table(), service.id)));
  wake(service, drains.leave_last(service));
  return verdict.what;
}

/// Keeps the plan's launches to the places that are known to be vacant.
/// @returns the room that the autoscaler asks for besides.
launch_wish service_machine::limit_launches(service_entry& service,
                                            const service_goal& goal,
                                            rollout_plan& plan) {
  auto more = scaler.wished_for(service);
  if (const auto* spec = goal.target()) {
    const auto& app = spec->app();
    if (kind_of(app).place == place_type::reservation) {
      plan.launch = std::min(
        plan.launch, excess(reservations.review(service, *spec), plan.heal));
    } else {
      auto allowed = allowed_launches(context.table, service, app, context.now);
      plan.heal = std::min(plan.heal, allowed);
      plan.launch = std::min(plan.launch, allowed - plan.heal);
      more = std::min(more, allowed - plan.heal - plan.launch);
    }
    if (auto until = agents_awaited_until(context.table, app);
        until > context.now)
      wake(service, until);
  }
  for (const auto& version : goal.versions)
    if (version.delayed_until > context.now)
      wake(service, version.delayed_until);
  return growth.review(service, goal, more, plan);
}

/// Completes kills and keeps files current, even for a service on hold.
void service_machine::follow_instances(service_entry& service) {
  if (!balancers.is_suspended())
    wake(service, instances.finish_drains(service));
  wake(service, files.review(service));
}

/// Ends the upgrade, the deployment's step, or the service itself.
void service_machine::conclude(service_entry& service, const rollout_plan& plan,
                               bool may_end) {
  if (plan.converged && service.old_spec() != nullptr
      && plan_service(final_goal(service), service, context.now).converged) {
    context.table.finish_upgrade(service);
    context.changed.insert(service.id);
  }
  deployments.report(
    service, plan.converged && reservations.growth_of(service.id) == nullptr);
  // A running deployment needs the original for its rollback.
  if (!may_end || service.target() != nullptr || !service.instances.empty()
      || context.table.lock_of(service) != nullptr)
    return;
  auto id = service.id;
  remember_service(context.table, service);
  for (const auto& reservation : context.table.reservations_of(id))
    reservations.retain(reservation);
  files.forget(id);
  context.table.erase_service(id);
  context.publish(events::app_terminated, {{"appId", id}});
}

std::optional<timestamp> service_machine::next_deadline() const {
  return kit::earliest(
    {deployments.next_deadline(), instances.next_deadline(),
     drains_repeated_by_, balancers.next_deadline(),
     reservations.next_deadline(), agents.next_deadline(),
     orphans.next_deadline(), scaler.next_deadline(), launches.next_deadline(),
     listeners.next_deadline(), unkept.next_deadline(), purges_.next_deadline(),
     orphans.is_recovering() || releases.has_unsent_jobs()
       ? std::nullopt
       : preparations.next_deadline(),
     orphans.is_recovering() ? std::nullopt : releases.next_deadline(),
     wakeups_.empty() ? std::nullopt : std::optional{wakeups_.begin()->first}});
}

} // namespace agora::service
