// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/reservation_handler.hpp"
#include "actors/frameworks/service/state/lost_data.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/resources/resources_codec.hpp"

// How reservation_handler learns where its reservations are, and which are
// lost. Only the answer to a probe says that one is lost, because the record
// may name an agent that the reservation has left.

namespace agora::service {

void reservation_handler::ask_if_due() {
  if (waiting_.empty() || context_.now < ask_at_)
    return;
  ask_at_ = context_.now + agent_question_pause;
  probe(waiting_);
}

void reservation_handler::probe(const std::set<std::string>& ids) {
  constexpr int tasks_per_call = 1000;
  auto call = calls::reconcile();
  for (const auto& id : ids) {
    if (call.reconcile().tasks_size() >= tasks_per_call)
      context_.commits.call(std::exchange(call, calls::reconcile()));
    auto& question = *call.mutable_reconcile()->add_tasks();
    question.mutable_task_id()->set_value(
      id + std::string{reservation_probe_suffix});
    *question.mutable_agent_id()
      = context_.table.reservations.at(id).place().agent_id();
  }
  if (!ids.empty())
    context_.commits.call(std::move(call));
}

void reservation_handler::take_probe(const v1::TaskStatus& answer) {
  auto id = parse_task_id(answer.task_id().value()).instance;
  auto found = context_.table.reservations.find(id);
  if (found == context_.table.reservations.end())
    return;
  auto& record = found->second;
  auto is_there
    = answer.agent_id().value() == record.place().agent_id().value();
  if (answer.state() == v1::TASK_GONE_BY_OPERATOR
      || (answer.state() == v1::TASK_UNKNOWN && is_there)) {
    // Without a number, only its age says which instance must wait for it. So
    // it stays until that instance is wanted again.
    if (record.state() == ReservationRecord::SUSPENDED && !record.has_number()
        && !record.restoring() && is_awaited_when_lost(context_.table, id)) {
      lacking_volumes_.insert(id);
      return;
    }
    if (is_awaited_when_lost(context_.table, id))
      record.set_awaits_data(true);
    if (record.awaits_data() || !record.restoring()
        || record.state() == ReservationRecord::RELEASING)
      return forget(id);
    // A restored instance must not start on new, empty volumes.
    lacking_volumes_.insert(id);
    restoring_.erase(id);
  } else if (!is_there && answer.state() != v1::TASK_UNKNOWN) {
    *record.mutable_place()->mutable_agent_id() = answer.agent_id();
    moved_.insert(id);
    save(id);
  }
}

void reservation_handler::follow(const v1::Offer& offer,
                                 const std::map<std::string, resources>& own) {
  for (const auto& [id, parts] : own) {
    auto found = context_.table.reservations.find(id);
    if (found == context_.table.reservations.end() || is_in_use(found->second))
      continue;
    auto& record = found->second;
    if (moved_.erase(id) == 0
        && record.place().agent_id().value() == offer.agent_id().value())
      continue;
    set_place(record, offer);
    // Its ports and disks may differ there.
    *record.mutable_resources() = resources_to_wire(parts);
    record.clear_disk_volumes();
    save(id);
  }
}

void reservation_handler::review_transfers() {
  std::set<std::string> suspended;
  for (const auto& [id, record] : context_.table.reservations) {
    if (record.state() == ReservationRecord::SUSPENDED)
      suspended.insert(id);
    if (!record.awaits_data())
      continue;
    // Its launches have failed for lack of the data, which may be there now.
    if (auto* service = context_.table.find(parse_task_id(id).service)) {
      service->failure.Clear();
      context_.table.save_failure(*service);
      context_.changed.insert(service->id);
    }
  }
  probe(suspended);
  retry_growth();
}

} // namespace agora::service
