// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/recovery/orphan_finder.hpp"

#include "actors/frameworks/kit/reconcile_batch.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <algorithm>
#include <utility>

namespace agora::service {

namespace {

constexpr timestamp recovery_poll_interval = 250;
/// Agents send further ones again.
constexpr size_t deferred_updates_limit = 100'000;

/// Whether the task ended at an unknown time, and so may have a successor.
bool has_vanished(const v1::TaskStatus& update) {
  return update.state() == v1::TASK_DROPPED || update.state() == v1::TASK_LOST
         || update.state() == v1::TASK_UNKNOWN;
}

/// The reservation that was made, with empty volumes, in place of that of a
/// late agent's orphan; empty if there is none.
std::string find_stand_in(const service_table& table,
                          const service_entry& service,
                          const InstanceRecord& orphan) {
  auto others = table.reservations_of(service.id);
  std::erase_if(others, [&](const std::string& id) {
    const auto& record = table.reservations.at(id);
    return id == orphan.reservation()
           || record.state() != ReservationRecord::ACTIVE
           || record.number() != orphan.number();
  });
  auto has_room = !orphan.has_number()
                  && others.size() < service.record.target().app().instances();
  return has_room || others.empty()
             || table.reservations.at(others.back()).created_at()
                  < table.groups.at("/").restore().recovered_at()
           ? ""
           : others.back();
}

/// The answers precede the list of orphans, which ends the recovery. Otherwise
/// balancers would get the instances on agents that are gone, and those of a
/// rehearsal would send requests to the original cluster.
void reconcile_restored(const service_table& table,
                        kit::commit_queue& commits) {
  kit::reconcile_batch batch{commits};
  for (const auto& entry : table.services)
    for (const auto& [id, which] : entry.second.instances)
      for (const auto& task : which.record.tasks())
        batch.ask(task_id_of(id, task), which.record.agent_id());
  batch.flush();
}

} // namespace

void orphan_finder::subscribed(uint64_t generation) {
  generation_ = generation;
  listing_.reset();
  deferred_.clear();
  ask_at_ = generation != 0 ? std::optional{context_.now} : std::nullopt;
}

void orphan_finder::resume() {
  if (!is_recovering())
    return;
  // These have probably succeeded since, and must not be rolled back now.
  for (auto& [id, running] : context_.table.deployments) {
    running.record.clear_deadline();
    context_.table.save_deployment(running);
  }
  for (auto& [id, record] : context_.table.reservations) {
    record.set_expects_data(!record.resources().empty());
    context_.table.save_reservation(id);
  }
  for (auto& [id, service] : context_.table.services) {
    auto wanted
      = service.target() != nullptr ? service.target()->app().instances() : 0;
    context_.table.set_accounted_instances(service, wanted);
    if (service.instances.size() < wanted)
      adoptions_.await_orphans(service);
  }
  reconcile_restored(context_.table, context_.commits);
}

bool orphan_finder::predates_restore(const instance& which) const {
  return is_recovering()
         || which.record.staged_at()
              < context_.table.groups.at("/").restore().recovered_at();
}

bool orphan_finder::is_recovering() const {
  return generation_ > context_.table.groups.at("/").restore().generation();
}

bool orphan_finder::take_event(const v1::scheduler::Event& event) {
  if (event.type() == v1::scheduler::Event::ORPHANS_CHANGED)
    ask_at_ = ask_at_.value_or(context_.now);
  if (event.has_orphans())
    take_page(event.orphans());
  // An offered reservation without a record would be destroyed, but may be that
  // of an orphan which has just ended.
  if (!event.has_offers() || generation_ <= 1 || (!listing_ && !ask_at_))
    return false;
  for (const auto& offer : event.offers().offers()) {
    auto call = calls::decline(offer);
    call.mutable_decline()->mutable_filters()->set_refuse_seconds(1);
    context_.commits.call(std::move(call));
  }
  return true;
}

instance* orphan_finder::find_instance(const task_name& name) const {
  auto* service = context_.table.find(name.service);
  return service != nullptr && service->instances.contains(name.instance)
           ? &service->instances.at(name.instance)
           : nullptr;
}

bool orphan_finder::defer(const v1::TaskStatus& update) {
  auto name = parse_task_id(update.task_id().value());
  const auto* which = find_instance(name);
  if (which != nullptr && predates_restore(*which) && has_vanished(update))
    adoptions_.await_orphans(*context_.table.find(name.service));
  if (which != nullptr && generation_ > 1 && !is_recovering())
    adoptions_.prepare_healing(*context_.table.find(name.service), *which,
                               update);
  if (which != nullptr || generation_ == 0)
    return false;
  if (deferred_.size() < deferred_updates_limit)
    deferred_.push_back(update);
  ask_at_ = ask_at_.value_or(context_.now);
  return true;
}

void orphan_finder::ask_if_due() {
  if (auto at = next_deadline(); !at || context_.now < *at)
    return;
  ask_at_.reset();
  ask({deferred_.size()});
}

void orphan_finder::ask(listing pass) {
  v1::scheduler::Call call;
  call.set_type(v1::scheduler::Call::LIST_ORPHANS);
  if (generation_ > 1)
    call.mutable_list_orphans()->set_all(true);
  if (!pass.after.empty())
    call.mutable_list_orphans()->mutable_after()->set_value(pass.after);
  listing_ = std::move(pass);
  context_.commits.call(std::move(call));
}

void orphan_finder::take_page(const page& listed) {
  if (!listing_ || listed.after().value() != listing_->after)
    return;
  auto pass = std::move(*listing_);
  listing_.reset();
  if (is_recovering() && listed.awaits_agents()) {
    ask_at_ = context_.now + recovery_poll_interval;
    return;
  }
  if (pass.after.empty())
    pass.unconfirmed = listed.unconfirmed();
  for (const auto& orphan : listed.orphans()) {
    pass.after = orphan.status().task_id().value();
    // Another container of its pod may have the data.
    if (orphan.recovery_data().empty())
      pass.bare[parse_task_id(pass.after).instance].push_back(orphan);
    else
      sort_orphan(orphan, pass);
  }
  if (listed.has_more())
    return ask(std::move(pass));
  context_.table.unverified.clear();
  for (const auto& task : listed.unverified())
    context_.table.unverified.insert(parse_task_id(task.value()).service);
  take_bare_instances(pass);
  finish(pass);
}

void orphan_finder::sort_orphan(const page::Orphan& orphan, listing& pass) {
  const auto& id = orphan.status().task_id().value();
  const auto* which = take_orphan(orphan);
  if (which == nullptr)
    pass.spared.insert(id);
  else if (!which->record.orphan())
    adoptions_.confirm(id);
  else if (orphan.approved())
    pass.approved.insert(parse_task_id(id).service);
}

void orphan_finder::take_bare_instances(listing& pass) {
  std::map<std::string, bare_instance> inferred;
  for (auto& [id, tasks] : pass.bare) {
    auto name = parse_task_id(tasks.front().status().task_id().value());
    if (find_instance(name) == nullptr
        && std::ranges::all_of(tasks, &page::Orphan::has_task))
      if (auto data = infer_records(context_, tasks))
        context_.commits.atomically([&] {
          rebuild(name, std::move(*data));
        });
    for (const auto& orphan : tasks)
      sort_orphan(orphan, pass);
    if (const auto* which = find_instance(name))
      if (const auto* spec = context_.table.find(name.service)
                               ->find_version(which->record.version());
          spec != nullptr && spec->inferred())
        inferred[id] = std::move(tasks);
  }
  adoptions_.set_bare_instances(std::move(inferred));
}

/// A restore that an older release has dealt with needs no confirmation.
void orphan_finder::take_confirmation(bool unconfirmed) {
  auto& table = context_.table;
  if (!is_recovering()
      && (unconfirmed || !table.groups.at("/").restore().unconfirmed()))
    return;
  for (auto& [id, service] : table.services) {
    context_.changed.insert(id);
    if (!unconfirmed && service.record.awaits_orphans()) {
      service.record.clear_awaits_orphans();
      table.save_service(service);
    }
  }
  table.groups.at("/").mutable_restore()->set_unconfirmed(unconfirmed);
  table.save_group("/");
}

const instance* orphan_finder::take_orphan(const page::Orphan& orphan) {
  const auto& update = orphan.status();
  auto name = parse_task_id(update.task_id().value());
  if (RecoveryData data; find_instance(name) == nullptr
                         && data.ParseFromString(orphan.recovery_data())
                         && data.has_spec()
                         && data.spec().app().id() == name.service)
    context_.commits.atomically([&] {
      rebuild(name, std::move(data));
    });
  auto* which = find_instance(name);
  if (which == nullptr)
    return nullptr;
  // Only its first listing counts: later updates may be ahead of the list.
  auto& tasks = *which->record.mutable_tasks();
  if (auto task
      = std::ranges::find(tasks, name.task, &InstanceRecord::Task::name);
      task != tasks.end() && task->state() == v1::TASK_FINISHED) {
    task->clear_state();
    track(update);
  }
  return find_instance(name);
}

void orphan_finder::rebuild(const task_name& name, RecoveryData data) {
  auto& table = context_.table;
  const auto* target = table.target_of(name.service);
  auto is_scheduler = is_framework(data.spec().app());
  // A framework with an entry and no definition is removed, with its tasks.
  if (is_scheduler && target == nullptr)
    return;
  auto& record = *data.mutable_instance();
  if (target != nullptr && is_same_config(*target, data.spec())) {
    record.set_version(target->version());
    record.set_config(target->config());
  } else {
    table.add_version(data.spec());
    if (target == nullptr)
      table.set_original(data.spec(), data.claimed_at());
  }
  record.set_orphan(!is_scheduler);
  if (record.staged_at() + record.trial() <= context_.now)
    record.clear_trial();
  record.clear_awaits_answer();
  // The containers of a pod that are never listed have finished.
  for (auto& task : *record.mutable_tasks())
    task.set_state(v1::TASK_FINISHED);
  if (record.has_reservation()) {
    data.mutable_reservation()->set_config(record.config());
    rebuild_reservation(record.reservation(), data.reservation());
  }
  auto& service = *table.find(name.service);
  stop_replacement(service, record);
  service.instances[name.instance].record = std::move(record);
}

/// The orphan of a late agent takes its place back in an exclusive service,
/// because a hold would keep both instances running.
void orphan_finder::stop_replacement(service_entry& service,
                                     const InstanceRecord& orphan) {
  if (orphan.has_reservation()) {
    auto id = find_stand_in(context_.table, service, orphan);
    if (id.empty() || is_recovering())
      return;
    // What was written to it meanwhile is kept too.
    auto& stand_in = context_.table.reservations.at(id);
    stand_in.set_state(ReservationRecord::SUSPENDED);
    context_.table.save_reservation(id);
    if (service.instances.contains(stand_in.instance()))
      instances_.stop(service, stand_in.instance());
    return;
  }
  const auto& app = service.record.target().app();
  if (service.target() == nullptr || !is_exclusive(app)
      || adoptions_.has_chosen_definition(service)
      || (!app.numbered() && service.instances.size() < app.instances()))
    return;
  for (const auto& [id, one] : service.instances)
    if (!predates_restore(one) && !one.record.stopping()
        && one.record.number() == orphan.number())
      return instances_.stop(service, id);
}

void orphan_finder::rebuild_reservation(const std::string& id,
                                        ReservationRecord record) {
  auto& table = context_.table;
  if (!record.planned().empty())
    *record.mutable_resources() = record.planned();
  record.clear_planned();
  // An older one with its number was wiped. The instance must not move there.
  if (record.has_number())
    for (const auto& other : table.reservations_of(parse_task_id(id).service))
      if (const auto& old = table.reservations.at(other);
          other != id && old.has_number() && old.number() == record.number()
          && old.created_at() < record.created_at())
        reservations_.release(other);
  // The log has the backup's sizes, so a volume that grew since must grow
  // again.
  for (const auto& old : table.reservations[id].resources())
    for (auto& part : *record.mutable_resources())
      if (old.disk().has_persistence()
          && old.disk().persistence().id() == part.disk().persistence().id())
        *part.mutable_scalar() = old.scalar();
  table.reservations[id] = std::move(record);
  table.save_reservation(id);
}

void orphan_finder::track(const v1::TaskStatus& update) {
  if (const auto* service = instances_.take_update(update))
    context_.changed.insert(service->id);
}

void orphan_finder::finish(const listing& done) {
  auto end = deferred_.begin() + static_cast<ptrdiff_t>(done.updates);
  for (auto update = deferred_.begin(); update != end; ++update) {
    const auto& id = update->task_id().value();
    // Of a listed task, the list has superseded the updates without a uuid.
    auto is_known = find_instance(parse_task_id(id)) != nullptr;
    if (is_known ? !update->uuid().empty() : !done.spared.contains(id))
      track(*update);
    else if (!update->uuid().empty())
      context_.commits.call(calls::acknowledge(*update));
  }
  deferred_.erase(deferred_.begin(), end);
  take_confirmation(done.unconfirmed);
  auto& table = context_.table;
  if (is_recovering()) {
    auto& restore = *table.groups.at("/").mutable_restore();
    restore.set_generation(generation_);
    restore.set_recovered_at(context_.now);
    restore.set_version(table.newest_version);
    table.save_group("/");
    for (const auto& entry : table.services)
      context_.changed.insert(entry.first);
  }
  for (const auto& id : done.approved)
    adoptions_.deploy_running_version(id);
}

} // namespace agora::service
