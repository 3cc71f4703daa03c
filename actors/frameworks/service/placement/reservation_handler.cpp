// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/reservation_handler.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/reservation_planner.hpp"
#include "actors/frameworks/service/state/lost_data.hpp"
#include "actors/frameworks/service/state/missing_agents.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/agent_needs.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// A release is given up when its agent has been on offer for so long without
/// any of it: an operator has removed it by hand.
constexpr timestamp release_timeout = 600'000;
constexpr timestamp offer_gap = 60'000;

/// Shorter than the pause between two offers of a declined agent.
constexpr timestamp partial_timeout = 3'000;

/// The master refuses a RESTORE until the agent has confirmed the RETAIN. It
/// then offers the agent at once.
constexpr timestamp volume_retry_pause = 1'000;

/// Keeps an ACCEPT below the master's limits.
constexpr size_t release_operations_limit = 32;

constexpr auto release_name = "_free";

bool has_all_volumes(const resources& parts, const Spec* spec) {
  return std::ssize(volumes_of(parts))
         >= (spec != nullptr ? spec->app().container().volumes_size() : 1);
}

} // namespace

void reservation_handler::resume() {
  for (const auto& [id, record] : context_.table.reservations) {
    if (record.state() == ReservationRecord::RELEASING) {
      releasing_.try_emplace(id);
      waiting_.insert(id);
    } else if (record.restoring() && record.resources().empty()) {
      restoring_.insert(id);
    }
  }
  // A crash has cut their restore short.
  for (const auto& id : std::set{restoring_})
    if (context_.table.find(parse_task_id(id).service) == nullptr)
      retain(id);
}

void reservation_handler::save(const std::string& id) {
  context_.table.save_reservation(id);
  if (auto service = parse_task_id(id).service;
      context_.table.find(service) != nullptr)
    context_.changed.insert(std::move(service));
}

void reservation_handler::forget(const std::string& id) {
  waiting_.erase(id);
  releasing_.erase(id);
  restoring_.erase(id);
  retry_at_.erase(id);
  partial_since_.erase(id);
  lacking_volumes_.erase(id);
  absent_since_.erase(id);
  moved_.erase(id);
  context_.commits.atomically([&] {
    hand_over_loss(context_.table, id);
    context_.table.reservations.erase(id);
    save(id);
  });
}

bool reservation_handler::is_in_use(const ReservationRecord& record) const {
  const auto* service
    = context_.table.find(parse_task_id(record.instance()).service);
  return service != nullptr && service->instances.contains(record.instance());
}

bool reservation_handler::drop_ended_plan(const std::string& id) {
  auto found = context_.table.reservations.find(id);
  if (found == context_.table.reservations.end())
    return false;
  auto& record = found->second;
  if (record.planned().empty() || is_in_use(record))
    return true;
  record.clear_planned();
  auto stays = !record.resources().empty() || record.restoring();
  if (stays)
    save(id);
  else
    forget(id);
  return stays;
}

void reservation_handler::confirm(const v1::OperationStatus& update) {
  auto reserved = resources_from_wire(update.converted_resources());
  auto tag = update.converted_resources().empty()
               ? result<resource_tag>{resource_tag{}}
               : tag_from_wire(update.converted_resources(0));
  if (!reserved || !tag || !tag->is_reserved())
    return;
  auto id = reservation_id_of(*tag);
  // A refusal in the same batch has not been reviewed yet. Taking its plan for
  // done would leave the app waiting for volumes that were never made.
  drop_ended_plan(id);
  auto [place, is_new] = context_.table.reservations.try_emplace(id);
  auto& record = place->second;
  if (is_new) {
    // Its launch was refused before the RESERVE was logged.
    record.set_role(std::string{tag->role()});
    record.set_instance(id);
    *record.mutable_place()->mutable_agent_id() = update.agent_id();
    *record.mutable_resources() = resources_to_wire(*reserved);
    release(id);
  } else if (record.instance() == update.operation_id().value()
             && !record.planned().empty()) {
    *record.mutable_resources() = record.planned();
    record.clear_planned();
    save(id);
  }
}

void reservation_handler::confirm_release(const std::string& id) {
  auto found = context_.table.reservations.find(id);
  if (found == context_.table.reservations.end()
      || found->second.state() == ReservationRecord::RELEASING)
    forget(id);
  else // Its service was restored meanwhile.
    restore(id, found->second);
}

void reservation_handler::take_status(const v1::OperationStatus& update) {
  auto name = parse_task_id(update.operation_id().value());
  if (update.state() == v1::OPERATION_FINISHED && name.task == release_name)
    confirm_release(name.instance);
  else if (update.state() == v1::OPERATION_FINISHED)
    confirm(update);
  if (update.has_uuid())
    context_.commits.call(calls::acknowledge(update));
}

bool reservation_handler::take_update(const v1::TaskStatus& update) {
  if (update.task_id().value().ends_with(reservation_probe_suffix)) {
    take_probe(update);
    return true;
  }
  if (context_.table.reservations.empty())
    return false;
  auto name = parse_task_id(update.task_id().value());
  const auto* service = context_.table.find(name.service);
  if (service == nullptr || !service->instances.contains(name.instance))
    return false;
  auto id = service->instances.at(name.instance).record.reservation();
  auto found = context_.table.reservations.find(id);
  if (found == context_.table.reservations.end())
    return false;
  auto& record = found->second;
  auto replace = [&](bool retains) {
    context_.commits.atomically([&] {
      hand_over_loss(context_.table, id);
      release(id, retains);
    });
  };
  if (update.state() == v1::TASK_GONE_BY_OPERATOR) {
    // The reservation may have left that agent in time.
    probe({id});
  } else if (update.state() == v1::TASK_ERROR && id == name.instance
             && !record.resources().empty()) {
    // Nothing ever ran on it, and its volumes may not have been made.
    record.clear_resources();
    replace(false);
  } else if (id == name.instance
             && record.state() != ReservationRecord::RELEASING
             && !wrong_architecture_of(update).empty()) {
    // Its first instance cannot start here, so it must not pin the service.
    // What another container of a pod has written by now is retained.
    replace(service->is_pod());
  }
  return false;
}

size_t reservation_handler::review(const service_entry& service,
                                   const Spec& spec) {
  auto& records = context_.table.reservations;
  std::vector<std::string> active;
  std::vector<std::string> suspended;
  for (const auto& id : context_.table.reservations_of(service.id)) {
    // If the RESERVE finishes after all, confirm() hears of it.
    if (!drop_ended_plan(id))
      continue;
    auto& record = records.at(id);
    if (record.state() == ReservationRecord::RELEASING)
      continue;
    note_used_volumes(service, id);
    if ((record.restoring() || record.awaits_data())
        && !record.resources().empty() && is_in_use(record)
        && service.instances.at(record.instance()).is_running()) {
      record.clear_restoring();
      record.clear_awaits_data();
      save(id);
    }
    (record.state() == ReservationRecord::ACTIVE ? active : suspended)
      .push_back(id);
    waiting_.erase(id);
  }
  auto count = active.size();
  // Whether it is among the wanted instances, if so many are active before it.
  auto is_wanted = [&](const std::string& id, size_t before) {
    return (spec.app().numbered() ? records.at(id).number() : before)
           < spec.app().instances();
  };
  for (auto id = active.rbegin(); id != active.rend(); ++id) {
    if (is_wanted(*id, count - 1) || is_in_use(records.at(*id)))
      continue;
    records.at(*id).set_state(ReservationRecord::SUSPENDED);
    save(*id);
    --count;
  }
  // After a restore, two may have one number.
  std::set<uint32_t> numbers;
  for (const auto& id : active)
    numbers.insert(records.at(id).number());
  // The outdated volumes of a scaled-down instance must not stand in for lost
  // ones.
  count += service.record.lost_data_size();
  for (const auto& id : suspended) {
    if (!is_wanted(id, count)
        || (spec.app().numbered()
            && !numbers.insert(records.at(id).number()).second))
      continue;
    records.at(id).set_state(ReservationRecord::ACTIVE);
    save(id);
    ++count;
  }
  auto idle = idle_of(service);
  if (waiting_.empty())
    ask_at_ = context_.now + agent_question_pause;
  waiting_.insert(idle.begin(), idle.end());
  return idle.size() + room_of(service, spec);
}

std::vector<std::string>
reservation_handler::idle_of(const service_entry& service) const {
  auto ids = context_.table.reservations_of(service.id);
  std::erase_if(ids, [&](const std::string& id) {
    const auto& record = context_.table.reservations.at(id);
    return record.state() != ReservationRecord::ACTIVE
           || service.instances.contains(record.instance());
  });
  return ids;
}

std::set<uint32_t>
reservation_handler::unreserved_numbers(const service_entry& service,
                                        const Spec& spec) const {
  auto numbers = free_numbers(spec.app(), service.instances, context_.now);
  for (const auto& id : context_.table.reservations_of(service.id))
    if (const auto& record = context_.table.reservations.at(id);
        record.state() != ReservationRecord::RELEASING)
      numbers.erase(record.number());
  numbers.erase(numbers.lower_bound(allowed_instances(
                  context_.table, service, spec.app(), context_.now)),
                numbers.end());
  return numbers;
}

size_t reservation_handler::room_of(const service_entry& service,
                                    const Spec& spec) const {
  if (spec.app().numbered())
    return unreserved_numbers(service, spec).size();
  auto count_in = [&](ReservationRecord::State state) -> size_t {
    return std::ranges::count(
      context_.table.reservations_of(service.id), state,
      [this](const std::string& id) {
        return context_.table.reservations.at(id).state();
      });
  };
  size_t room
    = allowed_instances(context_.table, service, spec.app(), context_.now);
  room -= std::min(room, count_in(ReservationRecord::ACTIVE));
  auto lost = std::min<size_t>(room, service.record.lost_data_size());
  return room - std::min(room - lost, count_in(ReservationRecord::SUSPENDED));
}

void reservation_handler::release(const std::string& id, bool retains) {
  auto found = context_.table.reservations.find(id);
  if (found == context_.table.reservations.end())
    return;
  found->second.clear_awaits_data();
  if (found->second.resources().empty() && !found->second.planned().empty()
      && !is_in_use(found->second))
    return forget(id);
  found->second.set_state(ReservationRecord::RELEASING);
  found->second.set_retains(retains);
  restoring_.erase(id);
  retry_at_.erase(id);
  releasing_.try_emplace(id);
  waiting_.insert(id);
  save(id);
}

void reservation_handler::retain(const std::string& id) {
  if (!releasing_.contains(id))
    release(id, true);
}

void reservation_handler::restore(const std::string& id,
                                  const ReservationRecord& kept) {
  auto& record = context_.table.reservations[id] = kept;
  record.set_restoring(true);
  keep_disk_volumes(record);
  record.clear_resources();
  record.clear_planned();
  releasing_.erase(id);
  retry_at_.erase(id);
  restoring_.insert(id);
  save(id);
}

bool reservation_handler::take_attempt(const std::string& id) {
  auto& retry_at = retry_at_[id];
  if (context_.now < retry_at)
    return false;
  retry_at = context_.now + volume_retry_pause;
  return true;
}

void reservation_handler::restore_absent(
  const v1::Offer& offer, const std::map<std::string, resources>& own) {
  for (const auto& id : waiting_) {
    const auto& record = context_.table.reservations.at(id);
    if (!record.expects_data() || record.state() != ReservationRecord::ACTIVE
        || restoring_.contains(id)
        || record.place().agent_id().value() != offer.agent_id().value()
        || record.role() != offer.allocation_info().role())
      continue;
    if (is_in_use(record)
        || std::ranges::count(offer.executor_ids(), record.instance(),
                              &v1::ExecutorID::value)
             > 0
        || (own.contains(id)
            && has_all_volumes(own.at(id), context_.table.target_of(
                                             parse_task_id(id).service)))) {
      absent_since_.erase(id);
    } else if (context_.now
                 - absent_since_.try_emplace(id, context_.now).first->second
               > partial_timeout) {
      absent_since_.erase(id);
      restore(id, record);
    }
  }
}

std::vector<v1::Offer::Operation>
reservation_handler::take_restores(const v1::Offer& offer,
                                   const std::map<std::string, resources>& own,
                                   kit::offer_balance& balance) {
  std::vector<v1::Offer::Operation> operations;
  if (context_.table.groups.at("/").has_restore())
    restore_absent(offer, own);
  std::erase_if(restoring_, [&](const std::string& id) {
    auto& record = context_.table.reservations.at(id);
    if (record.place().agent_id().value() != offer.agent_id().value()
        || record.role() != offer.allocation_info().role())
      return false;
    auto parts = own.contains(id) ? own.at(id) : resources{};
    const auto* spec = context_.table.target_of(parse_task_id(id).service);
    if (has_all_volumes(parts, spec)) {
      *record.mutable_resources() = resources_to_wire(parts);
      record.clear_former_id();
      save(id);
      return true;
    }
    // The data must be retained first.
    if (record.has_former_id()
        && context_.table.reservations.contains(record.former_id()))
      return false;
    if (spec != nullptr && operations.size() < release_operations_limit
        && take_attempt(id))
      for (auto& operation :
           plan_volume_restore(*spec, offer, id, record, parts, balance))
        operations.push_back(std::move(operation));
    return false;
  });
  return operations;
}

void reservation_handler::drop_partial(const v1::Offer& offer,
                                       std::map<std::string, resources>& own) {
  std::erase_if(own, [&](const auto& entry) {
    auto found = context_.table.reservations.find(entry.first);
    if (found == context_.table.reservations.end() || is_in_use(found->second))
      return false;
    const auto& record = found->second;
    auto since
      = partial_since_.try_emplace(entry.first, context_.now).first->second;
    auto recorded = *resources_from_wire(record.resources());
    auto is_partial
      = !entry.second.contains(recorded)
        && (context_.now - since < partial_timeout
            || std::ranges::count(offer.executor_ids(), record.instance(),
                                  &v1::ExecutorID::value)
                 > 0);
    if (is_partial)
      return true;
    partial_since_.erase(entry.first);
    lacking_volumes_.erase(entry.first);
    if (volumes_of(entry.second).size() < volumes_of(recorded).size())
      lacking_volumes_.insert(entry.first);
    return false;
  });
}

std::vector<v1::Offer::Operation> reservation_handler::take_releases(
  const v1::Offer& offer, const std::map<std::string, resources>& own) {
  auto& records = context_.table.reservations;
  std::vector<v1::Offer::Operation> operations;
  for (const auto& [id, parts] : own) {
    auto found = records.find(id);
    if (operations.size() >= release_operations_limit
        || (found != records.end()
            && (found->second.state() != ReservationRecord::RELEASING
                || is_in_use(found->second))))
      continue;
    auto retains = found != records.end() && found->second.retains();
    if (retains && !take_attempt(id))
      continue;
    for (auto& operation : plan_release(parts, retains))
      operations.push_back(std::move(operation));
    if (found != records.end())
      operations.back().mutable_id()->set_value(id + "." + release_name);
  }
  std::vector<std::string> overdue;
  for (auto& [id, offered] : releasing_) {
    const auto& record = records.at(id);
    if (record.place().agent_id().value() != offer.agent_id().value()
        || record.role() != offer.allocation_info().role() || is_in_use(record))
      continue;
    if (context_.now - std::exchange(offered.last, context_.now) > offer_gap)
      offered.first = context_.now;
    if (context_.now - offered.first >= release_timeout && !own.contains(id))
      overdue.push_back(id);
  }
  for (const auto& id : overdue)
    forget(id);
  return operations;
}

std::set<std::string> reservation_handler::releasing_roles() const {
  std::set<std::string> roles;
  for (const auto& entry : releasing_)
    if (const auto& record = context_.table.reservations.at(entry.first);
        !is_in_use(record))
      roles.insert(record.role());
  for (const auto* ids : {&restoring_, &moved_})
    for (const auto& id : *ids)
      roles.insert(context_.table.reservations.at(id).role());
  return roles;
}

} // namespace agora::service
