// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/demand_table.hpp"
#include "actors/frameworks/kit/placement/offer_round.hpp"

namespace agora::kit {

/// Gets offers for a framework's waiting tasks, and answers them. The framework
/// derives from it, gives equal tasks one key, and decides the order of the
/// keys' turns and what to store for a placement.
///
/// - An offer that nobody uses keeps its room from other frameworks. So each
///   offer is answered at once, and roles without waiting tasks are suppressed.
/// - A declined agent is filtered for 5 s, which would delay a task that fits
///   there. So a new key, and a launch that changes which agents are crowded,
///   revive their role. So does a log that has caught up after it cut a round
///   short, because the master filters for at least 1 s.
/// - A successor would kill a task that has no record. So an ACCEPT waits for
///   the writes before it.
/// - The master would preempt for tasks that are launched already. So the
///   lowered demands follow in the ACCEPT's commit.
/// - The master may forget what was asked for when the framework subscribes or
///   changes its roles. So the queue then repeats all of it.
class launch_queue {
public:
  /// @param role The role that the framework has subscribed in, and keeps.
  launch_queue(const std::string& role, commit_queue& commits,
               const timestamp& now);
  launch_queue(const launch_queue&) = delete;
  launch_queue& operator=(const launch_queue&) = delete;
  virtual ~launch_queue() = default;

  void subscribed();

  /// The calls that wait for no commit: DECLINE, SUPPRESS, REVIVE, and an
  /// UPDATE_FRAMEWORK that has only its roles.
  std::vector<v1::scheduler::Call> take_calls();

  /// When take_calls() has something to do without a new input.
  std::optional<timestamp> next_deadline() const;

  demand_table& stated() {
    return stated_;
  }

protected:
  using role_set = std::set<std::string>;

  /// A key's demand as of now; see demand_of().
  virtual v1::Demand describe(const std::string& key) = 0;

  /// Lets a framework add roles to `used`, in which it stays subscribed, and
  /// change `wanted`, the roles in which tasks wait for ordinary offers.
  virtual void choose_roles(role_set& /*used*/, role_set& /*wanted*/) {
    // nop
  }

  /// As demand_table::want(), and asks for offers if the key is new.
  void want(const std::string& key, task_class kind, const std::string& role);

  /// Offers that were declined before may be wanted now.
  void revive(const std::string& role) {
    to_revive_.insert(role);
  }

  /// The key's tasks have declined an offer, and expect a better one by then.
  void defer(const std::string& key, const std::string& role, timestamp until);

  /// Accepts the offers that have operations, and declines the others.
  /// @param was_cut_short Not all waiting tasks were tried.
  void answer(std::vector<open_offer>& offers, bool was_cut_short);

  demand_table stated_;

private:
  /// Makes take_calls() repeat each SUPPRESS and REVIVE.
  void resubscribed();

  commit_queue& commits_;
  const timestamp& now_;
  std::string base_role_;
  role_set subscribed_;
  role_set suppressed_;
  role_set to_revive_;
  /// The roles whose offers were declined because the log was behind.
  role_set cut_short_;
  /// When to revive which role.
  std::set<std::pair<timestamp, std::string>> deferred_;
  std::vector<v1::scheduler::Call> declines_;
};

} // namespace agora::kit
