// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/agents/drain_handler.hpp"
#include "actors/master/roles/role_handler.hpp"
#include "actors/master/transfers/restore_proof.hpp"
#include "actors/master/transfers/volume_fence.hpp"

namespace agora {

/// Takes moves and restores of volumes through their phases. It keeps only what
/// agents report to every leader, so a new leader goes on from the log.
class transfer_handler {
public:
  using time_point = std::chrono::steady_clock::time_point;

  transfer_handler(master_context& context, offer_desk& offers,
                   role_handler& roles, drain_handler& drains)
    : context_(context), offers_(offers), roles_(roles), drains_(drains) {
  }

  status set_transfer(const operator_call& call);
  status get_transfers(const operator_call& call);

  void applied(const applied_entry& what, const cluster::Entry& entry);

  /// @param bytes A volume::TransferReport.
  void take_report(const agent_id& agent, const std::string& bytes);

  /// Acts on what has changed in this turn, or is due.
  void flush();

  std::optional<time_point> next_deadline() const {
    return next_review_;
  }

  /// Sets the volume's state and use.
  void describe(const agent_id& agent, const resource_tag& volume,
                session::VolumeList::Volume& out) const;

  /// Whether the volume has had data that its agent lacks.
  bool awaits_data(const agent_record& agent, const resource_tag& volume) const;

  /// @param leader Null on a master that does not lead.
  static std::map<std::string, double> metrics(const cluster_state& state,
                                               const transfer_handler* leader);

private:
  /// An agent with a transfer or a fence.
  struct party {
    /// Its phases and fences as text. The allocator is told when that changes.
    std::string summary;
    /// What it was last sent, and over which session.
    std::pair<session_number, std::string> orders;
    time_point progressed;
  };

  struct agent_report {
    session_number session = 0;
    volume::TransferReport body;
  };

  status cancel(const operator_call& call, const std::string& id);
  void review();
  void log_identities(const agent_id& agent);
  void note_ends(const applied_entry& what);
  void advance(const transfer_record& transfer);
  void send_orders(const agent_id& agent, party& known);
  void withhold(const agent_id& agent);
  void release_withheld();

  /// Empty unless the agent has reported in its current session.
  volume::TransferProgress progress_of(const agent_id& agent,
                                       const std::string& id) const;

  master_context& context_;
  offer_desk& offers_;
  role_handler& roles_;
  drain_handler& drains_;
  volume_fence fence_{context_};
  std::map<agent_id, party> parties_;
  std::map<agent_id, agent_report> reports_;
  /// Agents to announce again, once no launch on them is in flight.
  std::set<agent_id> withheld_;
  /// The targets of starts in flight.
  std::multiset<agent_id> starting_;
  /// Transfers with a step in flight.
  std::set<std::string> stepping_;
  /// Of the restores that await their proof.
  std::map<std::string, restore_proof> proofs_;
  /// Agents that have reported any volume.
  std::set<agent_id> with_data_;
  /// Agents with identities in flight.
  std::set<agent_id> identifying_;
  /// Unset before the term has started, and while there is nothing to watch.
  std::optional<time_point> next_review_;
  int64_t next_id_ = 0;
  uint64_t done_ = 0;
  uint64_t undone_ = 0;
};

} // namespace agora
