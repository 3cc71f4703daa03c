// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/agent_account.hpp"
#include "actors/allocator/decline_filters.hpp"
#include "actors/allocator/offer_preferences.hpp"
#include "actors/allocator/quota_tracker.hpp"
#include "actors/allocator/share_sorter.hpp"
#include "actors/local_messages.hpp"
#include "runtime/base/deadline_queue.hpp"
#include "runtime/base/ids.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace agora {

/// An agent, and what about it has changed since the last plan.
struct allocator_agent {
  agent_number number = 0;
  agent_id id;
  std::string hostname;
  /// As in agent_offerable.
  uint64_t attachment = 0;
  agent_account account;

  /// Null without attributes and fault domain.
  std::shared_ptr<const agent_traits> traits;
  bool has_gpus = false;

  /// The account's problem is an operator's decision.
  bool deactivated = false;

  /// For quota_tracker::cut. It moves on when a refusal ends.
  uint32_t disk_turn = 0;

  /// What the quota tracker counts as free of it.
  quantities counted_free;

  /// Who let an offer of this agent go by since somebody used one. They wait
  /// until all others that can be offered the agent have had a turn.
  std::set<client_number> passed;

  /// Offers that were used since the last round in which all had a turn.
  size_t uses = 0;

  /// Somebody who could not be offered it before may be able to now: anybody,
  /// or these.
  bool check_all = false;
  std::vector<client_number> check;

  /// It is in allocation_state::touched_agents.
  bool touched = false;

  /// What demands have claimed, whether it is free yet or not.
  resources held;
  resources earmarked;

  bool is_claimed() const {
    return !held.empty() || !earmarked.empty();
  }
};

/// One framework in one role.
struct allocator_client {
  framework_id framework;
  std::string role;

  /// Whether the framework is subscribed in the role.
  bool subscribed = false;
  bool suppressed = false;
  /// It has stated a demand, so it can take a lent guarantee back that way.
  bool states_demands = false;

  /// Points into the framework's preferences.
  const role_preferences* wants = nullptr;
  quota_tracker::node* quota = nullptr;

  /// Until when its REVIVE calls are paid for: see allocation_limits.
  decline_filters::time_point revives_paid_until;

  /// Where it uses or is offered something.
  std::set<agent_number> agents;
};

/// A framework that the master has told of, or that uses something.
struct allocator_framework {
  /// Told of, and not removed.
  bool known = false;
  bool connected = false;
  bool paused = false;
  std::map<std::string, client_number> clients; // by role
  std::shared_ptr<const offer_preferences> preferences;
};

/// All that the allocator knows. Changed by the two planners only.
struct allocation_state {
  std::unordered_map<agent_id, agent_number> agent_numbers;
  /// In the order of their first attachment, which is the order of planning.
  std::map<agent_number, allocator_agent> agents;
  std::unordered_map<framework_id, allocator_framework> frameworks;
  std::unordered_map<client_number, allocator_client> clients;

  share_sorter sorter;
  quota_tracker quota;
  decline_filters filters;

  size_t attached = 0;

  /// Clients whose REVIVE is paced, and when their filters end.
  deadline_queue<client_number> paced;

  /// Clients with offer filters, which may ask for less than the default
  /// minimum.
  std::set<client_number> with_minimums;

  /// Those of `agents` for which is_offerable() holds.
  std::map<agent_number, allocator_agent*> offerable;

  /// After a plan, no competing client could be offered any agent. These have
  /// changed since; all others need not be looked at.
  std::set<agent_number> changed_agents;
  std::set<client_number> changed_clients;
  bool changed_quota = false;

  /// Agents whose accounts have changed since demands last read them.
  std::set<agent_number> touched_agents;

  /// See plan_offers.
  agent_number ring_start = 0;

  /// See quota_barrier.
  uint64_t barrier = 0;

  allocator_agent* find(const agent_id& id);

  /// Null unless it is told of, or uses something.
  allocator_framework* find(const framework_id& id);

  /// Counts what a client uses or is offered, for shares and quota.
  void hold(client_number client, const resources& amount,
            bool is_turn = false);
  void unhold(client_number client, const resources& amount);

  /// Keeps what follows from an agent's account. To be called after a change.
  void refresh(allocator_agent& agent);

  void touch(allocator_agent& agent) {
    if (!std::exchange(agent.touched, true))
      touched_agents.insert(agent.number);
  }

  /// Puts a free part of the agent on offer.
  planned_offer offer(allocator_agent& agent, client_number number,
                      resources amount);

  /// Ends the refusals that are over, and returns where they were.
  std::vector<decline_filters::pair>
  expire_filters(decline_filters::time_point now);

  /// Whether enough of the agent is free for anybody.
  bool is_offerable(const allocator_agent& agent) const;

  /// What is free of the agent, not reserved for other roles, and of a kind
  /// that the client's framework can handle.
  static resources usable_part(const allocator_agent& agent,
                               const allocator_client& client);

  /// `usable` without what demands have claimed.
  static resources unclaimed_part(const allocator_agent& agent,
                                  const allocator_client& client,
                                  const resources& usable);

  struct choice {
    client_number client = 0;
    resources amount;
    /// Quota has made it smaller.
    bool cut = false;
    /// It serves an unmet guarantee.
    bool guaranteed = false;
    /// Everybody else has passed too: all may have a turn again.
    bool new_round = false;
  };

  /// What the client would be offered of the agent, were nobody before it.
  std::optional<choice> offer_for(const allocator_agent& agent,
                                  client_number number) const;

  /// Who is to be offered the agent, of all who can.
  std::optional<choice> next_for(const allocator_agent& agent);

  /// The same, of `candidates`, which may have doubles.
  std::optional<choice> next_for(const allocator_agent& agent,
                                 const std::vector<client_number>& candidates);

private:
  /// Walks the sorted clients, which leaves out roles at their limit.
  /// @param is_able Passes over clients; may end the walk by returning nothing.
  template <class Predicate>
  std::optional<choice> first_in_order(const allocator_agent& agent,
                                       Predicate is_able);

  /// next_for, leaving aside who could only be offered reservations.
  std::optional<choice> next_for_unreserved(const allocator_agent& agent,
                                            const resources& unreserved);
};

} // namespace agora
