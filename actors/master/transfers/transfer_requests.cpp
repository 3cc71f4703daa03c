// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/transfers/data_census.hpp"
#include "actors/master/transfers/target_planner.hpp"
#include "actors/master/transfers/transfer_handler.hpp"
#include "actors/master/transfers/undo_planner.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/security/project_access.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"
#include "storage/cluster/volume_data.hpp"

#include <algorithm>

// How transfer_handler answers operators.

namespace agora {

namespace {

status check_transfer_request(const operator_call& call,
                              const volume::SetTransfer& asked) {
  constexpr std::chrono::nanoseconds year = std::chrono::days{365};
  auto who = call.context.principal_of(call.session);
  for (const auto& wanted : asked.start()) {
    if (auto denied
        = authorize_in_project(who.get(), permission::operate, wanted.role()))
      return denied;
    if (wanted.restores() && (asked.has_drain() || asked.start_size() > 1))
      return fail(errc::invalid_argument, "a restore needs its own request");
    auto has_proof = wanted.proof() != cluster::Transfer::NONE;
    if (std::ranges::count(
          std::array{has_proof, wanted.empties(), wanted.has_undoes()}, true)
        > (wanted.restores() ? 1 : 0))
      return fail(errc::invalid_argument,
                  "only a restore has one of proof, empties and undoes");
    if (has_proof && wanted.proof_ns() <= 0)
      return fail(errc::invalid_argument, "a proof needs proof_ns");
  }
  if (asked.deadline_ns() < 0 || asked.deadline_ns() > year.count())
    return fail(errc::invalid_argument,
                "the deadline must be from 0 to a year");
  if (static_cast<size_t>(asked.start_size()) > resources::names_limit)
    return fail(errc::limit_reached, "the request names too many volumes");
  if (asked.has_cancel() == (asked.has_drain() || !asked.start().empty()))
    return fail(errc::invalid_argument,
                "a request either starts transfers or cancels one");
  if (!asked.has_drain())
    return {};
  if (auto denied = authorize(who, permission::administer))
    return denied;
  if (asked.drain().mode() != session::SetMaintenance::DRAINING)
    return fail(errc::invalid_argument, "only a drain moves volumes");
  return check_maintenance(call.context.state, asked.drain());
}

/// A move takes along all volumes that a task uses together with its own.
status check_project_volumes(const operator_call& call,
                             const volume::TransferList& planned) {
  auto project = project_of(call.context.principal_of(call.session));
  for (const auto& item : planned.transfers())
    for (const auto& part : item.transfer().from())
      if (project && part.disk().has_persistence()
          && !project.has_volume(item.transfer().role(),
                                 part.disk().persistence().id()))
        return outside_of(project);
  return {};
}

void propose_with_answer(const operator_call& call, cluster::Entry entry,
                         const volume::TransferList& answer) {
  auto why = call.why();
  why.transfers = std::make_shared<std::string>(answer.SerializeAsString());
  call.context.out.propose(std::move(entry), std::move(why));
}

} // namespace

status transfer_handler::set_transfer(const operator_call& call) {
  volume::SetTransfer asked;
  if (!asked.ParseFromString(call.request.set_transfer()))
    return fail(errc::invalid_argument, "the request is malformed");
  if (auto bad = check_transfer_request(call, asked))
    return bad;
  if (asked.has_cancel())
    return cancel(call, asked.cancel());
  for (auto& wanted : *asked.mutable_start())
    if (auto bad
        = wanted.has_undoes() ? resolve_undo(context_.state, wanted) : status{})
      return bad;
  // Times keep ids unique after the cluster is restored, too.
  next_id_ = std::max({next_id_, to_nanoseconds(context_.wall),
                       context_.state.last_proposed_ns()});
  auto list = plan_transfers(context_, asked, next_id_);
  if (!list)
    return list.error();
  if (auto denied = check_project_volumes(call, *list))
    return denied;
  if (call.request.dry_run()) {
    call.answer().set_transfers(list->SerializeAsString());
    return {};
  }
  cluster::Entry entry;
  auto& started = *entry.mutable_transfers_started();
  for (const auto& item : list->transfers())
    *started.add_transfers() = item.transfer();
  if (asked.has_drain())
    *started.mutable_drain() = asked.drain();
  if (auto bad = call.prepare(entry))
    return bad;
  roles_.hold_for(entry);
  for (const auto& transfer : started.transfers())
    withhold(*starting_.emplace(transfer.target()));
  if (auto drained = changed_agent(entry)) {
    // maintenance_handler takes it out again.
    context_.agents.changing.insert(*drained);
    withhold(*drained);
  }
  propose_with_answer(call, std::move(entry), *list);
  return {};
}

status transfer_handler::cancel(const operator_call& call,
                                const std::string& id) {
  auto found = context_.state.transfers().find(id);
  if (found == context_.state.transfers().end())
    return fail(errc::not_found, "no such move or restore is in progress");
  // The drain would be cancelled with it.
  if (const auto* source = context_.state.find_agent(found->second.source);
      source != nullptr && source->has_drain())
    if (auto denied = authorize(context_.principal_of(call.session),
                                permission::administer))
      return denied;
  auto is_undone = found->second.stored.has_failure();
  if (!is_undone && !can_undo(context_.state, found->second))
    return fail(errc::conflict,
                "it is too late: the new copy may have been written to");
  if (is_undone || call.request.dry_run()) {
    call.answer().set_transfers("");
    return {};
  }
  cluster::Entry entry;
  auto& step = *entry.mutable_transfer_advanced();
  step.set_id(id);
  step.set_to(cluster::Transfer::UNDOING);
  step.set_failure("it was cancelled");
  propose_with_answer(call, std::move(entry), {});
  return {};
}

status transfer_handler::get_transfers(const operator_call& call) {
  auto who = context_.principal_of(call.session);
  volume::TransferList list;
  for (const auto& [id, transfer] : context_.state.all_transfers()) {
    if (auto denied = authorize_in_project(who.get(), permission::view,
                                           transfer->stored.role()))
      continue;
    auto& item = *list.add_transfers();
    *item.mutable_transfer() = transfer->stored;
    *item.mutable_progress() = progress_of(transfer->target, id);
    item.mutable_progress()->clear_for_peer();
    item.set_state(
      describe_transfer(context_.state, *transfer, item.progress()));
  }
  context_.state.for_each_agent([&](const agent_record& agent) {
    for (const auto& one : agent.data)
      if (agent.state == cluster::AGENT_GONE
          && !authorize_in_project(who.get(), permission::view, one.role())) {
        *list.add_lost() = one.lost();
        auto& data = *list.add_lost_data();
        data.set_role(one.role());
        data.set_id(one.id());
        data.set_data_id(one.data_id());
      }
    return true;
  });
  call.answer().set_transfers(list.SerializeAsString());
  return {};
}

void transfer_handler::describe(const agent_id& agent,
                                const resource_tag& volume,
                                session::VolumeList::Volume& out) const {
  if (auto report = reports_.find(agent); report != reports_.end())
    for (const auto& use : report->second.body.uses())
      if (use.role() == volume.role() && use.id() == volume.volume()->id)
        out.set_used_bytes(use.bytes());
  const transfer_record* last = nullptr;
  for (const auto& [id, transfer] : context_.state.all_transfers())
    if ((agent == transfer->source || agent == transfer->target)
        && transfer->has_volume(volume.role(), volume.volume()->id))
      last = transfer;
  // Nobody may have watched a failure, so it shows for a day.
  if (last != nullptr
      && (last->is_open()
          || (last->stored.has_failure()
              && last->stored.phase_since_ns()
                   > to_nanoseconds(context_.wall - std::chrono::days{1}))))
    out.set_state(describe_transfer(
      context_.state, *last, progress_of(last->target, last->stored.id())));
  const auto& place = *context_.state.find_agent(agent);
  if (const auto* data = find_volume_data(place, volume);
      data != nullptr && data->has_data_id())
    out.set_data_id(data->data_id());
  if ((last == nullptr || !last->is_open()) && awaits_data(place, volume)) {
    out.set_awaits_data(true);
    out.set_state("awaits its data"
                  + (out.has_state() ? "; " + out.state() : ""));
  }
  if (auto report = reports_.find(agent);
      !out.awaits_data()
      && (report == reports_.end()
          || context_.agents.session_of(agent) != report->second.session
          || is_just_used(place, volume, to_nanoseconds(context_.wall))))
    out.set_is_unchecked(true);
  if (auto stopped = context_.stopped_volumes.find(agent);
      stopped != context_.stopped_volumes.end()
      && std::ranges::count(volumes_of(stopped->second), volume) > 0)
    out.set_state("stopped for a backup");
}

std::map<std::string, double>
transfer_handler::metrics(const cluster_state& state,
                          const transfer_handler* leader) {
  return {{"volume_transfers_open", state.transfers().size()},
          {"volume_transfers_done", leader != nullptr ? leader->done_ : 0},
          {"volume_transfers_undone", leader != nullptr ? leader->undone_ : 0}};
}

} // namespace agora
