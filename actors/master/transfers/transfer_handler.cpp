// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/transfers/transfer_handler.hpp"

#include "actors/master/announcements/agent_announcements.hpp"
#include "actors/master/transfers/data_census.hpp"
#include "runtime/contract/restore_states.hpp"
#include "runtime/resources/resources_text.hpp"
#include "storage/cluster/volume_data.hpp"

#include <algorithm>

namespace agora {

namespace {

constexpr std::chrono::seconds transfer_review_interval{1};
constexpr size_t peer_message_bytes = 4096;

} // namespace

void transfer_handler::applied(const applied_entry& what,
                               const cluster::Entry& entry) {
  auto has_new_work = fence_.applied(what, entry);
  for (const auto& transfer : entry.transfers_started().transfers())
    starting_.erase(starting_.find(agent_id{transfer.target()}));
  const auto& step = entry.transfer_advanced();
  if (step.has_from())
    stepping_.erase(step.id());
  if (entry.has_data_identified())
    identifying_.erase(id_of<agent_id>(entry.data_identified().agent_id()));
  // A rejected step waits for the next review, so that it cannot spin.
  if (what.rejected)
    return;
  if (!context_.state.transfers().empty())
    note_ends(what);
  // An agent may report a volume's data before the log has a record of it.
  for (const auto& change : what.transitions)
    if (!with_data_.empty() && with_data_.contains(change.agent))
      log_identities(change.agent);
  if (step.has_id())
    for (const auto& agent : with_data_)
      log_identities(agent);
  if (entry.has_data_identified())
    log_identities(id_of<agent_id>(entry.data_identified().agent_id()));
  done_ += step.to() == cluster::Transfer::DONE ? 1 : 0;
  undone_ += step.to() == cluster::Transfer::UNDONE ? 1 : 0;
  if (entry.has_agent_gone()) {
    reports_.erase(what.agent_changed->agent);
    with_data_.erase(what.agent_changed->agent);
  }
  auto is_of_party = [&](const auto& change) {
    return parties_.contains(change.agent);
  };
  if (has_new_work || entry.has_term_started() || entry.has_transfers_started()
      || (!parties_.empty()
          && (step.has_id() || what.attached || what.agent_changed
              || what.subscribed || !what.destroyed.empty()
              || std::ranges::any_of(what.transitions, is_of_party)
              || std::ranges::any_of(what.executors_ended, is_of_party))))
    next_review_ = context_.now;
}

void transfer_handler::take_report(const agent_id& agent,
                                   const std::string& bytes) {
  agent_report report{context_.agents.of(agent).session, {}};
  if (!report.body.ParseFromString(bytes))
    return;
  for (const auto& one : report.body.transfers()) {
    auto found = context_.state.transfers().find(one.id());
    if (one.SerializeAsString()
        == progress_of(agent, one.id()).SerializeAsString())
      continue;
    // One that has missed the end of a move serves its volumes until it is
    // told.
    parties_.try_emplace(agent);
    if (found != context_.state.transfers().end())
      for (const auto& id : {found->second.source, found->second.target})
        parties_[id].progressed = context_.now;
    next_review_ = context_.now;
  }
  if (!report.body.census().entries().empty())
    with_data_.insert(agent);
  reports_[agent] = std::move(report);
  log_identities(agent);
}

void transfer_handler::log_identities(const agent_id& agent) {
  const auto* record = context_.state.find_agent(agent);
  if (record == nullptr || record->data.empty()
      || record->state == cluster::AGENT_GONE || identifying_.contains(agent))
    return;
  cluster::Entry entry;
  *entry.mutable_data_identified()
    = new_identities(*record, reports_.at(agent).body.census());
  if (entry.data_identified().volumes().empty())
    return;
  identifying_.insert(agent);
  context_.out.propose(std::move(entry));
}

bool transfer_handler::awaits_data(const agent_record& agent,
                                   const resource_tag& volume) const {
  if (const auto* data = find_volume_data(agent, volume);
      data != nullptr && has_only_lost(*data))
    return true;
  auto report = reports_.find(agent.id);
  // The data of a disk that is not mounted may well be there.
  return report != reports_.end()
         && context_.agents.session_of(agent.id) == report->second.session
         && (volume.source() == nullptr
             || !context_.agents.of(agent.id).disk_problems.contains(
               volume.source()->root))
         && is_data_missing(agent, volume, report->second.body,
                            to_nanoseconds(context_.wall));
}

void transfer_handler::note_ends(const applied_entry& what) {
  for (const auto& [id, transfer] : context_.state.transfers())
    for (const auto& change : what.transitions)
      if (awaits_proof(transfer.stored) && change.became_terminal
          && change.agent == transfer.target)
        if (const auto* task = context_.state.find_task(change.key))
          proofs_[id].take_end(transfer, *task);
}

volume::TransferProgress
transfer_handler::progress_of(const agent_id& agent,
                              const std::string& id) const {
  if (auto found = reports_.find(agent);
      found != reports_.end()
      && context_.agents.session_of(agent) == found->second.session)
    for (const auto& one : found->second.body.transfers())
      if (one.id() == id)
        return one;
  return {};
}

void transfer_handler::flush() {
  if (next_review_ && *next_review_ <= context_.now)
    review();
  release_withheld();
}

void transfer_handler::review() {
  fence_.review();
  std::map<agent_id, std::string> summaries;
  for (const auto& [agent, known] : parties_)
    summaries.try_emplace(agent);
  for (const auto& [agent, volumes] : context_.stopped_volumes)
    summaries[agent] = to_string(volumes);
  for (const auto& [id, transfer] : context_.state.transfers())
    for (const auto& agent : {transfer.source, transfer.target})
      summaries[agent]
        += id + std::to_string(transfer.phase()) + transfer.stored.failure();
  for (const auto& [agent, summary] : summaries) {
    auto& known = parties_[agent];
    if (std::exchange(known.summary, summary) != summary) {
      known.progressed = context_.now;
      withhold(agent);
    }
    send_orders(agent, known);
    if (summary.empty())
      parties_.erase(agent);
  }
  for (const auto& [id, transfer] : context_.state.transfers())
    if (!stepping_.contains(id))
      advance(transfer);
  next_review_.reset();
  if (!parties_.empty())
    next_review_ = context_.now + transfer_review_interval;
}

void transfer_handler::advance(const transfer_record& transfer) {
  const auto& id = transfer.stored.id();
  transfer_facts facts{progress_of(transfer.source, id),
                       progress_of(transfer.target, id)};
  fence_.add_facts(transfer, facts);
  facts.in_phase = std::chrono::nanoseconds{to_nanoseconds(context_.wall)
                                            - transfer.stored.phase_since_ns()};
  // An agent may make one copy wait for another.
  facts.without_progress = context_.now
                           - std::max(parties_.at(transfer.source).progressed,
                                      parties_.at(transfer.target).progressed);
  if (awaits_proof(transfer.stored))
    facts.proof = proofs_[id].judge(*context_.state.find_agent(transfer.target),
                                    transfer, facts.loader, facts.in_phase);
  else
    proofs_.erase(id);
  if (auto step = plan_step(context_.state, transfer, facts)) {
    stepping_.insert(id);
    cluster::Entry entry;
    *entry.mutable_transfer_advanced() = std::move(*step);
    context_.out.propose(std::move(entry));
  }
}

void transfer_handler::send_orders(const agent_id& agent, party& known) {
  auto session = context_.agents.session_of(agent);
  if (!session)
    return;
  volume::TransferOrders all;
  for (const auto& [id, transfer] : context_.state.transfers()) {
    if (agent != transfer.source && agent != transfer.target)
      continue;
    auto& order = *all.add_orders();
    *order.mutable_transfer() = transfer.stored;
    order.set_is_source(agent == transfer.source);
    order.set_is_target(agent == transfer.target);
    if (const auto* peer = context_.state.find_agent(
          order.is_source() ? transfer.target : transfer.source)) {
      order.set_peer_hostname(peer->hostname);
      order.set_peer_node(peer->node);
      order.set_from_peer(
        progress_of(peer->id, id).for_peer().substr(0, peer_message_bytes));
    }
  }
  const std::pair orders{*session, all.SerializeAsString()};
  if (std::exchange(known.orders, orders) != orders)
    context_.out.to_agent(*session).set_transfers(orders.second);
}

void transfer_handler::withhold(const agent_id& agent) {
  const auto* record = context_.state.find_agent(agent);
  if (record == nullptr || !withheld_.insert(agent).second)
    return;
  context_.agents.changing.insert(agent);
  announce_withheld(context_, *record);
  offers_.rescind_agent(agent);
}

void transfer_handler::release_withheld() {
  std::erase_if(withheld_, [&](const agent_id& agent) {
    // An announcement makes the allocator forget the launches in flight.
    if (starting_.contains(agent)
        || context_.overlay.any_agent(std::bind_front(std::equal_to{}, agent)))
      return false;
    context_.agents.changing.erase(context_.agents.changing.find(agent));
    if (const auto* record = context_.state.find_agent(agent);
        record != nullptr && record->counted()) {
      context_.agents.renumber(agent);
      announce_agent(context_, *record);
    }
    drains_.resume(agent);
    return true;
  });
}

} // namespace agora
