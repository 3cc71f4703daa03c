// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/actor/agent_outbox.hpp"
#include "actors/agent/agent_seams.hpp"
#include "actors/agent/executors/message_queues.hpp"
#include "actors/agent/host/port_blocker.hpp"
#include "actors/agent/machine/agent_machine.hpp"
#include "actors/agent/operator/agent_access.hpp"
#include "actors/agent/operator/ended_sandboxes.hpp"
#include "actors/agent/transfer/transfer_machine.hpp"
#include "actors/container/network_host.hpp"
#include "actors/interfaces.hpp"
#include "actors/session/master_sessions.hpp"
#include "actors/session/peer.hpp"
#include "runtime/base/wakeup_timer.hpp"

#include "agora/session/tool.pb.h"

#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace agora {

/// What the agent actor has: the machine, and whom it acts through.
struct agent_state {
  static inline const char* name = "agent";

  /// These seams may outlive the agent.
  ~agent_state() {
    if (seams.network)
      seams.network->start({});
    if (seams.transfers)
      seams.transfers->start({});
  }

  const agent_books& books() const {
    return machine->books();
  }

  std::optional<agent_machine> machine;
  agent_seams seams;
  std::map<framework_id, status_stream> streams;
  transfer_machine transfers;

  // -- the actors under it ----------------------------------------------------
  containerizer_actor containers;
  /// Null until a task has checks.
  health_checker_actor checker;
  /// Null if the seams have no check.
  host_monitor_actor host;
  /// What the host monitor has found last.
  host_report host_health;
  /// The containerizer's last ones, which each new leader gets.
  session::AgentMessage csi_report;
  session::AgentMessage lending_report;
  std::map<executor_key, command_executor_actor> executors;

  // -- sessions ---------------------------------------------------------------
  master_sessions masters;
  /// The leader that was last told that there is no unrequested disk.
  leader_session told_no_disk;
  bool attached = false;
  /// Of the leader that it attached to last.
  std::string master_hostname;
  /// An operator has marked this agent gone: it ends what it holds, and nobody
  /// waits to hear of it.
  bool disowned = false;
  /// Another live process has this agent's identity. This one never attaches
  /// again: it would take the other's place at the next lost connection.
  bool duplicate = false;
  /// Why the master refused it the last time, if it did.
  std::string refusal;
  /// By when the master has to answer the attach.
  std::optional<std::chrono::steady_clock::time_point> attach_deadline;
  /// When the session that was refused is given up.
  std::optional<std::chrono::steady_clock::time_point> refused_until;
  /// Of executors and tools.
  std::map<session_number, peer> peers;
  message_queues messages;

  // -- gathered until the next flush ------------------------------------------
  agent_effects pending;
  struct stream_inputs {
    std::vector<encoded_status> statuses;
    std::vector<status_acknowledgement> acknowledgements;
  };
  /// The next flush also looks what is due in each of these streams.
  std::map<framework_id, stream_inputs> for_streams;
  std::map<session_number, session::AgentToExecutor> events;
  agent_outbox outbox;
  bool flush_sent = false;

  /// Whose files can still be asked for by task id.
  ended_sandboxes ended{10'000};
  /// Kept by a secure agent only.
  sandbox_owners owners;
  port_blocker stale_ports;
  /// The tasks that wait for the next reading of usage; one runs at a time.
  /// True: with their listeners.
  std::map<task_key, bool> unmeasured;
  bool is_measuring = false;
  /// Reports of use that wait for a leader.
  std::string unsent_use;
  wakeup_timer timer;
};

using agent_ptr = agent_actor::stateful_pointer<agent_state>;

/// Both clocks, now.
moment now_of(agent_ptr self);

/// Makes happen what the machine wants, in order: some at once, some once it is
/// stored. What goes to others is gathered until the mailbox has had its turn.
void perform(agent_ptr self);

/// Sends it with the next flush; drops it if no master leads.
void send_to_master(agent_ptr self, session::AgentMessage message);

/// Has the host monitor check the machine now.
void request_host_check(agent_ptr self);

/// What the leader must know of the machine.
session::HostCondition host_condition_of(agent_ptr self);

/// Sends and stores what has gathered.
void flush_agent(agent_ptr self);

/// Hands the pending checkpoints to the writer.
void store_pending(agent_ptr self);

/// Sees to a flush.
void need_flush(agent_ptr self);

/// Sees to a tick when the next deadline has come.
void schedule_agent_tick(agent_ptr self);

/// Ends a session of an executor or a tool.
void close_peer(agent_ptr self, session_number number, status reason);

/// Who is behind the session of an executor or a tool; null without security.
principal_ptr principal_of(agent_ptr self, session_number number);

/// Records a change, or `outcome` if it is a refusal of access.
void audit_on_agent(agent_ptr self, const principal_ptr& who,
                    std::string_view action, std::string_view target,
                    const status& outcome);

/// Answers a tool: agents know files, and what they hold.
void answer_tool(agent_ptr self, session_number number,
                 session::ToolRequests& requests);

} // namespace agora
