// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"
#include "runtime/base/launch_id.hpp"
#include "runtime/resources/resource_operations.hpp"

#include "agora/cluster/entries.pb.h"
#include "agora/session/agent.pb.h"
#include "agora/session/scheduler.pb.h"
#include "agora/session/tool.pb.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace agora {

/// A task of a launch that was accepted and not applied yet.
struct proposed_launch {
  /// One task alone, or those of a group.
  std::vector<v1::TaskInfo> tasks;
  /// Set for groups.
  std::optional<v1::ExecutorInfo> group_executor;
  /// Known once it is applied.
  launch_id launch = {};
};

/// Bytes that one entry may have: far below what the log takes, which must
/// never have to refuse what a peer made the leader propose.
inline constexpr size_t entry_bytes_limit = size_t{4} << 20;

/// Bytes that the description of an agent or a framework may have, and the
/// newest status of a task.
inline constexpr size_t description_bytes_limit = size_t{1} << 20;

/// Why an entry was proposed: what its application has to answer. Kept in the
/// order of proposals, which is the order in which entries come back.
struct proposed_attach {
  session_number session = 0;
  /// The agent desk's count of attachments that were proposed.
  uint64_t number = 0;
  session::AttachAgent request;
};

struct proposed_subscription {
  session_number session = 0;
  std::vector<std::string> suppressed_roles;
  std::shared_ptr<const offer_preferences> preferences = {};
};

/// Where a call of a scheduler came from.
struct call_origin {
  session_number session = 0;
  /// Which of the session's calls it is, from 1: so does its driver know it.
  uint64_t number = 0;
  /// Which driver subscribes, if it has said so, and whether it comes back: see
  /// session::SchedulerToMaster.
  uint64_t driver = 0;
  bool returns = false;
  /// The key that it subscribes with, if any.
  std::string key = {};
};

struct proposed_update {
  call_origin from;
  std::vector<std::string> suppressed_roles;
  std::shared_ptr<const offer_preferences> preferences = {};
};

struct proposed_accept {
  framework_id framework;
  std::string role;
  agent_id agent;
  std::vector<proposed_launch> launches;
  /// What the launches take of what was offered. With operations, all of it:
  /// the rest exists only once they are applied.
  resources amount;
  /// Custom executors that start with them.
  std::set<executor_id> executors;
  /// With operations: what they make of `amount`, and the filter for the rest.
  std::optional<resources> converted = {};
  std::optional<std::chrono::nanoseconds> refuse_for = {};
};

struct proposed_gang {
  /// As in GangAccepted.
  std::vector<proposed_accept> parts;
};

struct proposed_for_tool {
  session_number session = 0;
  uint64_t request_id = 0;
  /// The answer, if the entry creates a token.
  std::shared_ptr<const session::TokenInfo> token = {};
  /// The answer, if it is a serialized volume::TransferList.
  std::shared_ptr<const std::string> transfers = {};
  /// The id of the entry's receipt, if it has one.
  std::string receipt = {};

  /// Sets what the request is answered with once the entry is applied.
  void fill(session::ToolResponse& response) const {
    if (token)
      *response.mutable_token() = *token;
    else if (transfers)
      response.set_transfers(*transfers);
    else
      response.mutable_done();
  }
};

/// A framework's request about its own state.
struct proposed_state_change {
  session_number session = 0;
  framework_id framework;
  uint64_t client = 0;
  uint64_t id = 0;
  /// Of the request, as it came.
  size_t bytes = 0;
};

/// A parent's SET_CHILD or REMOVE_CHILD.
struct proposed_for_parent {
  session_number session = 0;
  std::string name;
  uint64_t request = 0;
};

/// An update that its framework gets only once it is applied, because the
/// session was full.
struct proposed_late_update {};

/// A further FrameworkEnded of a framework that is ending.
struct proposed_end_step {};

using proposal_context
  = std::variant<std::monostate, proposed_attach, proposed_subscription,
                 proposed_update, proposed_accept, proposed_for_tool,
                 proposed_state_change, proposed_for_parent,
                 proposed_late_update, proposed_end_step, proposed_gang>;

/// What a leader wants to have happen after one turn: gathered while messages
/// are handled, sent together. Order is kept for each receiver.
class master_outbox {
public:
  session::MasterMessage& to_agent(session_number session);

  v1::scheduler::Event& to_scheduler(session_number session,
                                     v1::scheduler::Event::Type type);

  /// Says that nothing was done of a subscribed framework's call. The
  /// subscription goes on.
  void refuse_call(const call_origin& from, v1::scheduler::Call::Type type,
                   const status& why);

  session::ToolResponse& to_tool(session_number session, uint64_t request_id);

  /// Appends an entry to the log; its time is set when it is sent there.
  void propose(cluster::Entry entry, proposal_context why = {});

  /// The entry for one more status or acknowledgement of about `bytes`: the last
  /// proposal if it has room, so that the order of entries is kept.
  /// @param is_late See proposed_late_update.
  cluster::TasksUpdated& propose_update(size_t bytes, bool is_late = false);

  void allocate(allocation_change change);

  /// A tool's request that the allocator has to answer first.
  struct allocator_query {
    session_number session = 0;
    session::ToolRequest request;
    /// Set for a preview.
    std::shared_ptr<const demand_spec> demand = {};
  };

  /// A framework's question about its own state, which has to wait for the
  /// proof that this master leads.
  struct state_read {
    session_number session = 0;
    session::StateRequest request;
  };

  /// Ends the session after what was sent to it.
  void close(session_number session, status reason);

  bool empty() const;

  struct proposal {
    cluster::Entry entry;
    proposal_context why;
    /// What propose_update has added.
    size_t update_bytes = 0;
  };

  // What has gathered; whoever sends it takes it out.
  std::map<session_number, std::vector<session::MasterMessage>> agents;
  std::map<session_number, std::vector<v1::scheduler::Event>> schedulers;
  /// Sent before the events.
  std::map<session_number, std::vector<session::KeyRole>> key_roles;
  std::map<session_number, std::vector<session::CallRefused>> refused_calls;
  std::map<session_number, std::vector<session::CallDone>> updated;
  /// Sent before the answers.
  std::map<session_number, std::vector<session::StateChange>> state_changes;
  std::map<session_number, std::vector<session::StateAnswer>> state_answers;
  std::map<session_number, std::vector<session::ToolResponse>> tools;
  std::vector<proposal> proposals;
  std::vector<allocation_change> allocations;
  std::vector<allocator_query> queries;
  std::vector<state_read> state_reads;
  /// Sessions that get a session_drain request, after their messages.
  std::vector<session_number> drains;
  std::vector<std::pair<session_number, status>> closes;
  /// For the audit log.
  std::vector<session::AuditRecord> refusals;
};

} // namespace agora
