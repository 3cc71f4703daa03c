// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/transfers/step_planner.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/resources/reservations.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"

#include <algorithm>

namespace agora {

using cluster::Transfer;

namespace {

constexpr size_t transfer_failure_bytes = 1024;
constexpr std::chrono::minutes transfer_stall_limit{5};

/// How long a transfer waits for a task to start, or for a killed one to end.
constexpr std::chrono::minutes transfer_task_wait{10};

/// Why the transfer should be undone; empty if it should not.
/// @pre It can be undone, so neither agent is gone.
std::string transfer_failure(const cluster_state& state,
                             const transfer_record& transfer,
                             const transfer_facts& facts) {
  const auto& source = *state.find_agent(transfer.source);
  const auto& target = *state.find_agent(transfer.target);
  auto phase = transfer.phase();
  auto awaits_filler
    = phase == Transfer::FILLING && needs_filler(transfer.stored);
  // After the switch, the target may have the only copy that is left.
  if (!source.counted())
    return phase < Transfer::SWITCHED
             ? "agent " + source.hostname + " is unreachable"
             : "";
  if (!target.counted())
    return "agent " + target.hostname + " is unreachable";
  if (target.maintenance)
    return "agent " + target.hostname + " was drained or deactivated";
  if (!facts.target.failure().empty())
    return target.hostname + ": " + facts.target.failure();
  if (phase != Transfer::STOPPING && phase != Transfer::PLACED && !awaits_filler
      && facts.without_progress > transfer_stall_limit)
    return "it has made no progress for 5 minutes";
  if (phase >= Transfer::SWITCHED)
    return {};
  if (transfer.stored.generation() != state.current_epoch().generation)
    return "the cluster was restored from a backup";
  if (!source.total.contains(volume_parts(transfer.from)))
    return "the volumes were deleted or resized";
  if (!facts.source.failure().empty())
    return source.hostname + ": " + facts.source.failure();
  for (const auto& tag : volumes_of(transfer.from))
    if (!is_movable(state, tag))
      return "its framework has ended, or lacks VOLUME_MOVES";
  const std::chrono::nanoseconds deadline{transfer.stored.deadline_ns()};
  if (phase == Transfer::STOPPING
      && facts.in_phase > deadline + transfer_task_wait)
    return "the users of the volumes have not stopped";
  if (awaits_filler && facts.filler == nullptr
      && facts.in_phase > transfer_task_wait)
    return "no task has come to restore the data";
  if (awaits_filler && facts.filler != nullptr && facts.filler->terminal()
      && facts.filler->state != v1::TASK_FINISHED)
    return "its task has failed: " + facts.filler->latest_status().message();
  return {};
}

/// Whether the source's copy is no longer needed as a way back.
bool has_arrived(const agent_record* source, const agent_record& target,
                 const transfer_record& transfer, const transfer_facts& facts) {
  // An app that fails on the target must be free to move back. A drain goes on
  // waiting, because its end may remove the source.
  if (transfer.stored.launched() && !is_in_use(target, transfer.to)
      && (source == nullptr || !source->has_drain()))
    return true;
  return transfer.source == transfer.target || !transfer.stored.was_used()
         || facts.in_phase > transfer_task_wait
         || !target.total.contains(volume_parts(transfer.to))
         || std::ranges::count(tasks_using(target, transfer.to),
                               v1::TASK_RUNNING, &task_record::state)
              > 0;
}

bool is_phase_done(const cluster_state& state, const transfer_record& transfer,
                   const transfer_facts& facts) {
  auto phase = transfer.phase();
  auto is_for_source
    = phase == Transfer::STOPPING || phase == Transfer::RETIRING;
  const auto* agent
    = state.find_agent(is_for_source ? transfer.source : transfer.target);
  const auto& report = is_for_source ? facts.source : facts.target;
  if (agent == nullptr || agent->state == cluster::AGENT_GONE)
    return phase >= Transfer::RETIRING;
  if (phase == Transfer::FILLING && needs_filler(transfer.stored))
    return facts.filler != nullptr && facts.filler->state == v1::TASK_FINISHED;
  if (phase == Transfer::PLACED)
    return has_arrived(state.find_agent(transfer.source), *agent, transfer,
                       facts);
  if (phase == Transfer::STOPPING
      && (facts.has_backup_tasks
          || is_in_use(*agent, reservations_with(agent->total, transfer.from))))
    return false;
  if (facts.filler != nullptr && !facts.filler->terminal())
    return false;
  return report.has_done() && report.done() == phase;
}

/// A failure takes two steps: the first fences the volumes, and the second
/// follows once their users have ended.
std::optional<cluster::TransferAdvanced>
plan_proof_step(const cluster_state& state, const transfer_record& transfer,
                const transfer_facts& facts, cluster::TransferAdvanced step) {
  const auto& target = *state.find_agent(transfer.target);
  if (!target.total.contains(volume_parts(transfer.to)))
    return step;
  if (is_returning(transfer.stored)) {
    if (facts.target.done() != Transfer::PLACED
        || is_in_use(target, reservations_with(target.total, transfer.to)))
      return {};
    step.set_failure(transfer.stored.failure());
  } else if (facts.proof && *facts.proof) {
    step.set_failure(
      std::string{cut_text(text_of(*facts.proof), transfer_failure_bytes)});
  } else {
    return facts.proof ? std::optional{step} : std::nullopt;
  }
  // Files on which the app fails are still better than none.
  auto stays = transfer.stored.proof() == Transfer::START
               && !transfer.stored.has_failure()
               && std::ssize(volumes_of(transfer.to))
                    == transfer.stored.without_data_size();
  if (!stays && can_undo(state, transfer))
    step.set_to(Transfer::UNDOING);
  return step;
}

} // namespace

std::optional<cluster::TransferAdvanced>
plan_step(const cluster_state& state, const transfer_record& transfer,
          const transfer_facts& facts) {
  cluster::TransferAdvanced step;
  step.set_id(transfer.stored.id());
  step.set_from(transfer.phase());
  step.set_to(transfer.next_phase());
  if (awaits_proof(transfer.stored))
    return plan_proof_step(state, transfer, facts, step);
  auto is_done = is_phase_done(state, transfer, facts);
  if (can_undo(state, transfer)
      && !(is_done && transfer.phase() == Transfer::PLACED))
    if (auto why = transfer_failure(state, transfer, facts); !why.empty()) {
      step.set_to(Transfer::UNDOING);
      step.set_failure(std::string{cut_text(why, transfer_failure_bytes)});
      return step;
    }
  return is_done ? std::optional{step} : std::nullopt;
}

std::string describe_transfer(const cluster_state& state,
                              const transfer_record& transfer,
                              const volume::TransferProgress& progress) {
  static constexpr std::array doing{"copying",
                                    "stopping its users",
                                    "completing the copy",
                                    "putting the data in place",
                                    "waiting for its first task",
                                    "retaining the old copy"};
  const auto* target = state.find_agent(transfer.target);
  auto host = transfer.target.text()
              + (target != nullptr ? " (" + target->hostname + ")" : "");
  auto restores = transfer.stored.restores();
  if (transfer.stored.has_failure())
    return (restores ? "not restored on " : "not moved to ") + host + ": "
           + transfer.stored.failure();
  if (transfer.phase() > Transfer::RETIRING)
    return (restores ? "restored on " : "moved to ") + host;
  auto text = (restores ? "restoring on " : "moving to ") + host + ": "
              + (awaits_proof(transfer.stored)
                   ? "waiting until the app works on the new data"
                   : doing.at(transfer.phase() - 1));
  auto total = progress.total_bytes();
  auto copied = std::min(progress.copied_bytes(), total);
  if (total > 0 && transfer.phase() == Transfer::FILLING)
    text += ", " + std::to_string(copied * 100 / total) + " %";
  return text;
}

} // namespace agora
