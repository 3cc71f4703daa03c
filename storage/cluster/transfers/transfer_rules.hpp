// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/restore_states.hpp"
#include "storage/cluster/rules/operation_rules.hpp"

// What the leader and the applier both need to know of transfers. The design is
// in docs/decisions/volumes.md.

namespace agora {

/// Whether the volumes have the transfer's data.
bool has_switched(const cluster::Transfer& transfer);

/// Whether the source still has every write, so that nothing is lost by
/// undoing, or a restore still awaits its proof.
bool can_undo(const cluster_state& state, const transfer_record& transfer);

resources volume_parts(const resources& what);

/// The parts of `total` that are these volumes, or share a labelled reservation
/// with one.
resources reservations_with(const resources& total, const resources& volumes);

/// The tasks that have not ended and hold any of `parts`.
std::vector<const task_record*> tasks_using(const agent_record& agent,
                                            const resources& parts);

/// Counts executors too.
bool is_in_use(const agent_record& agent, const resources& parts);

/// The framework with VOLUME_MOVES that a label of the reservation names; or
/// null.
const framework_record* mover_of(const cluster_state& state,
                                 const resource_tag& volume);

bool is_movable(const cluster_state& state, const resource_tag& volume);

/// Whether the task's agent has a drain that leaves it to a transfer.
bool is_spared(const cluster_state& state, const task_record& task);

/// Whether the agent has a drain that still waits for volumes to move.
bool awaits_moves(const cluster_state& state, const agent_record& agent);

/// The parts for which a transfer makes a second copy that counts for quota.
resources copied_part(const cluster::Transfer& transfer,
                      const resources& parts);

/// Whether it is room that a transfer holds for its second copy.
bool is_held_room(const resource_tag& tag);

/// `parts` without volumes, and with the transfer's innermost reservation.
resources as_held_room(const cluster::Transfer& transfer,
                       const resources& parts);

/// `parts` without volumes and their innermost reservations.
resources as_released(const resources& parts);

/// What quota counts of an agent's total: of held room, only the disk.
resources charged_part(const resources& total);

/// Whether the transfer keeps launches on this agent from its volumes.
bool fences(const transfer_record& transfer, const agent_id& agent);

bool is_fenced(const cluster_state& state, const agent_id& agent,
               std::string_view role, std::string_view id);

/// errc::conflict if a launch or an operation names a fenced volume.
status check_fences(const cluster_state& state,
                    const cluster::TasksAccepted& accepted);

/// errc::conflict if an open transfer has one of `parts` on this agent.
status check_no_transfer(const cluster_state& state, const agent_id& agent,
                         const resources& parts);

/// Tries the starts of transfers in turn, without changing the state.
class transfer_starts {
public:
  explicit transfer_starts(const cluster_state& state) : state_(state) {
  }

  /// Fails, and changes nothing, if a volume is missing or in another transfer,
  /// or if the target has no room.
  status add(const cluster::Transfer& transfer);

  /// errc::limit_reached if the second copies would exceed a quota.
  status check_quota() const;

  /// With the room that the added transfers hold.
  const resources& total_of(const agent_record& agent) const;

  const transfer_table& added() const {
    return added_;
  }

private:
  const cluster_state& state_;
  std::map<agent_id, agent_conversion> targets_;
  transfer_table added_;
  resources charged_;
};

} // namespace agora
