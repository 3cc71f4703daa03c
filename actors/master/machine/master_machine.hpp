// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/agents/growth_handler.hpp"
#include "actors/master/demands/demand_handler.hpp"
#include "actors/master/demands/preemption_handler.hpp"
#include "actors/master/demands/restored_gang_handler.hpp"
#include "actors/master/agents/agent_desk.hpp"
#include "actors/master/agents/agent_listing.hpp"
#include "actors/master/agents/drain_handler.hpp"
#include "actors/master/leadership/version_raise.hpp"
#include "actors/master/machine/call_receipts.hpp"
#include "actors/master/nesting/tenant_upgrade_handler.hpp"
#include "actors/master/state/master_context.hpp"
#include "actors/master/framework_state/framework_state_desk.hpp"
#include "actors/master/frameworks/framework_desk.hpp"
#include "actors/master/nesting/child_handler.hpp"
#include "actors/master/nesting/watch_handler.hpp"
#include "actors/master/offers/offer_desk.hpp"
#include "actors/master/operator/tool_desk.hpp"
#include "actors/master/roles/role_handler.hpp"
#include "actors/master/orphans/orphan_handler.hpp"
#include "actors/master/tasks/task_desk.hpp"

#include <deque>
#include <map>
#include <optional>

namespace agora {

/// A leading master's decisions: every message and every applied entry goes in
/// here, and what shall happen comes out as a master_outbox. Routes only; each
/// subject is decided at its desk. No actors, no clock, no I/O.
///
/// The way of a call: desk -> proposal -> log -> applied() -> desk -> answer.
class master_machine {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param state As recovered from the log; never is_too_old_to_serve().
  /// @param own The epoch in which this master leads. It leads in a term once:
  ///        what it proposes there is told by the term from everything else.
  /// @param applied_index The newest entry that `state` has.
  master_machine(master_settings settings, cluster_state state, epoch own,
                 time_point now, wall_time wall, uint64_t applied_index = 0);

  // The desks refer to the context.
  master_machine(const master_machine&) = delete;
  master_machine& operator=(const master_machine&) = delete;

  /// Before each of the calls below: what time it is.
  void at(time_point now, wall_time wall);

  /// Founds the cluster if the log is empty, announces the term, and starts to
  /// wait for those who knew an earlier leader.
  /// @param cluster_id For a cluster that is founded now.
  void begin(const std::string& cluster_id);

  /// Lets the cluster use what newer versions of the log have brought.
  /// @param understood The newest that every master understands; 0 if that is
  ///        not known.
  /// @returns the version that the cluster is raised to; nothing if it stays.
  std::optional<uint32_t> raise_version(uint32_t understood);

  /// The version that waits for its backup; 0 for none. The caller repeats
  /// raise_version() with it at each tick.
  uint32_t awaited_version() const {
    return raise_.awaited();
  }

  // -- sessions ---------------------------------------------------------------

  void session_opened(session_number session, principal_ptr who = {},
                      const std::string& scheduler_software = {});
  void session_lost(const session_down& down);
  /// The session has answered a request of master_outbox::drains.
  void session_drained(session_number session);
  void from_agent(session_number session, session::AgentToMaster& body);
  void from_scheduler(session_number session, session::SchedulerToMaster& body);
  void from_tool(session_number session, session::ToolRequests& body);

  /// A framework's question about its own state has waited for the proof that
  /// this master leads, and has it.
  void barrier_passed(session_number session,
                      const session::StateRequest& request);

  /// Or does not get it.
  void barrier_failed(session_number session,
                      const session::StateRequest& request,
                      const status& reason);

  // -- allocator --------------------------------------------------------------

  void planned(planned_offers offers);
  void explained(session_number session, uint64_t request_id,
                 result<session::FrameworkExplanation> explanation);
  void previewed(session_number session, const session::ToolRequest& request,
                 result<demand_preview> preview);
  void shares_known(session_number session, const session::ToolRequest& request,
                    result<share_report> shares);

  // -- log --------------------------------------------------------------------

  /// Applies the next entry.
  /// @param changes Gets what changes in the stored state.
  /// @returns an error if the entry cannot be understood: the node must stop.
  status apply(const log_entry& entry, write_batch& changes);

  /// What was proposed here stands in the log from `index` on, and is applied
  /// later than this is called. Entries of the own term before that were
  /// proposed in an earlier leadership, and reached the log when it led again:
  /// they have nobody left to answer either. 0, until it is called: all are.
  void expect_own_from(uint64_t index) {
    first_own_ = index;
  }

  /// The next entry is the log's own affair, and changes nothing.
  void skip(const log_entry& entry);

  /// Takes the state out, with everything applied: this master does not lead
  /// any more. What was proposed has nobody left to answer, and no other call
  /// may follow.
  cluster_state release_state();

  // -- time -------------------------------------------------------------------

  /// Does what is due.
  void tick();

  /// When tick has something to do next.
  std::optional<time_point> next_deadline() const;

  // -- what shall happen ------------------------------------------------------

  /// Takes what has gathered.
  master_outbox take_outbox();

  /// Serializes the proposals, in order, with their time, and remembers why
  /// each was made until its entry is applied.
  std::vector<std::string>
  stamp(std::vector<master_outbox::proposal> proposals);

  /// Proposals that are not applied yet.
  size_t in_flight() const {
    return contexts_.size();
  }

  /// And their bytes.
  size_t in_flight_bytes() const {
    return in_flight_bytes_;
  }

  const cluster_state& state() const {
    return context_.state;
  }

  const master_settings& settings() const {
    return context_.settings;
  }

  /// For tests: books and overlay beside the state.
  const master_context& context() const {
    return context_;
  }

  /// The actor keeps these figures, since it queues the bodies.
  master_counters::overload& overload() {
    return context_.counters.overload_figures;
  }

  /// The members of the log, for whom a key rotation waits.
  void set_members(std::map<uint32_t, std::string> addresses) {
    context_.rotation.members = std::move(addresses);
  }

  https::certificate_handler& certificates() {
    return tools_.certificates();
  }

  void set_master_addresses(std::vector<std::string> addresses) {
    context_.master_addresses = std::move(addresses);
  }

private:
  void handle(const agent_id& agent, session::AgentMessage& message);
  void handle(const call_origin& from, v1::scheduler::Call& call);
  void handle_subscribed(const framework_id& framework, const call_origin& from,
                         v1::scheduler::Call& call);

  /// Stores `record` with the last of the entries proposed from `first` on.
  void audit_proposal(size_t first, session::AuditRecord record);

  uint32_t version_of(const cluster::Entry& entry) const;

  /// Entries of earlier leaderships may be applied after this one has begun,
  /// and before its own first one, and so before anybody is attached or
  /// connected: whom they let in is waited for as everybody else.
  void await_overtaken();

  /// Tells each handler of an own entry, also a rejected one. It only fixes
  /// their order: what an entry means to a subject is in its `applied`.
  void spread(const applied_entry& what, const cluster::Entry& entry,
              proposal_context& why);

  master_context context_;
  offer_desk offers_{context_};
  framework_desk frameworks_{context_, offers_};
  agent_desk agents_{context_, offers_};
  task_desk tasks_{context_};
  role_handler roles_{context_, offers_};
  maintenance_handler maintenance_{context_, offers_, roles_};
  growth_handler growth_{context_, offers_, roles_};
  rotation_handler rotation_{context_};
  tool_desk tools_{context_, frameworks_,  offers_,
                   roles_,   maintenance_, rotation_};
  operation_handler operations_{context_};
  drain_handler drains_{context_};
  child_handler children_{context_, frameworks_, roles_};
  watch_handler watches_{context_};
  tenant_upgrade_handler tenant_upgrades_{context_};
  agent_listing listing_{context_};
  orphan_handler orphans_{context_, roles_};
  demand_handler demands_{context_};
  preemption_handler preemptions_{context_};
  restored_gang_handler restored_gangs_{context_};
  framework_state_desk states_{context_};
  struct own_proposal {
    proposal_context why;
    size_t bytes = 0;
    time_point proposed;
    /// Saves parsing it; may be null.
    std::unique_ptr<cluster::Entry> message = {};
  };

  std::deque<own_proposal> contexts_;
  size_t in_flight_bytes_ = 0;
  call_receipts receipts_;
  version_raise raise_;
  /// When to ask for its backup again.
  std::optional<time_point> backup_poll_;
  uint64_t first_own_ = 0;
  /// Whether entries of earlier leaderships have been applied since it began.
  bool overtaken_ = false;
  /// How many calls have come from each session that is open.
  std::map<session_number, uint64_t> calls_of_;
  /// Never decreases, also when the wall clock does.
  int64_t last_proposed_ns_ = 0;
};

} // namespace agora
