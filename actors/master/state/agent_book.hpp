// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"
#include "actors/master/state/agent_loss_policy.hpp"
#include "runtime/base/deadline_queue.hpp"
#include "runtime/base/ids.hpp"

#include "agora/session/agent.pb.h"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace agora {

/// What an attached agent has told this leader. The log has none of it.
struct attached_agent {
  session_number session = 0;
  uint64_t incarnation = 0;
  /// No two attachments have the same.
  uint64_t number = 0;
  /// The token of its process.
  std::string process;
  /// Why it cannot start tasks; empty if it can.
  std::string problem;
  /// Why its mount and path disks are unusable, by root.
  std::map<std::string, std::string> disk_problems;
  /// Of its HTTP API; 0 if it has none.
  uint32_t http_port = 0;
  std::string machine_name;
  /// What it can isolate; null unless it is attached.
  std::shared_ptr<const session::IsolationSupport> isolation;
  /// Its last report; null unless it lends.
  std::shared_ptr<const session::Lending> lending = {};

  bool has_feature(std::string_view name) const;
};

/// A leader's view of which agents it can talk to. The log knows what an agent
/// was when it was last written; only the leader that holds its session knows
/// whether it is there now.
class agent_book {
public:
  /// The agent can be talked to over this session.
  void attach(const agent_id& agent, session_number session,
              uint64_t incarnation, const session::AttachAgent& request);

  /// The agent cannot be talked to. Does nothing if it was not attached.
  void detach(const agent_id& agent);

  /// The session of an attached agent.
  std::optional<session_number> session_of(const agent_id& agent) const;

  /// The agent that is attached over this session.
  std::optional<agent_id> agent_of(session_number session) const;

  /// If the agent is not attached, all is empty, 0 or false.
  const attached_agent& of(const agent_id& agent) const;

  /// The number of the agent's attachment; 0 if it is not attached.
  uint64_t attachment_of(const agent_id& agent) const {
    return of(agent).number;
  }

  /// @pre The agent is attached.
  void set_problem(const agent_id& agent, std::string problem);

  /// They also count as missing features, which tools and frameworks show.
  /// @pre The agent is attached.
  void set_disk_problems(const agent_id& agent,
                         std::map<std::string, std::string> problems);

  /// For a feature that the leader decides.
  /// @pre The agent is attached.
  void set_isolation(const agent_id& agent,
                     const session::IsolationSupport& support) {
    attached_.at(agent).isolation = share(support);
  }

  /// @pre The agent is attached.
  void set_lending(const agent_id& agent, const session::Lending& report) {
    attached_.at(agent).lending = std::make_shared<session::Lending>(report);
  }

  /// Gives an attached agent a new attachment number, which voids the plans
  /// that are under way for it.
  void renumber(const agent_id& agent) {
    if (auto found = attached_.find(agent); found != attached_.end())
      found->second.number = ++last_attachment_;
  }

  bool attached(const agent_id& agent) const {
    return session_of(agent).has_value();
  }

  size_t attached_count() const {
    return attached_.size();
  }

  /// Agents that may still come back, and when each is given up. Attaching
  /// takes an agent out.
  deadline_queue<agent_id> awaited;

  /// Postpones those deadlines while most agents are missing.
  agent_loss_policy losses;

  /// To be called after an agent has attached, was lost or was removed.
  void count_losses(agent_loss_policy::time_point now) {
    losses.observe(attached_count(), awaited.size(), now);
  }

  /// When the next agent is to be marked unreachable.
  std::optional<agent_loss_policy::time_point> next_deadline() const {
    auto next = awaited.next();
    return next ? std::optional{losses.due_at(*next)} : next;
  }

  /// What attached agents that are logged with more are really configured with.
  std::map<agent_id, resources> shrinking;

  /// Agents with an operator's changes in flight, once for each.
  std::multiset<agent_id> changing;

  // -- orphans: tasks that an attached agent holds and the log lacks ----------

  /// Remembers what the agent holds beside the log, in place of what it held.
  void set_orphans(const agent_id& agent,
                   std::vector<session::HeldTask> orphans);

  /// Null if there is no such orphan.
  /// @param agent Empty: on whichever it is.
  const session::HeldTask* find_orphan(const agent_id& agent,
                                       const task_key& task) const;

  void remove_orphan(const agent_id& agent, const task_key& task);

  using orphan_map = std::map<agent_id, std::map<task_key, session::HeldTask>>;

  const orphan_map& orphans() const {
    return orphans_;
  }

  size_t orphan_count() const;

private:
  using shared_isolation = std::shared_ptr<const session::IsolationSupport>;

  /// Most agents send equal reports, so those share one copy.
  shared_isolation share(const session::IsolationSupport& report);

  /// Recent reports, by their bytes.
  std::map<std::string, shared_isolation> reports_;
  uint64_t last_attachment_ = 0;
  std::map<agent_id, attached_agent> attached_;
  std::map<session_number, agent_id> by_session_;
  orphan_map orphans_;
};

} // namespace agora
