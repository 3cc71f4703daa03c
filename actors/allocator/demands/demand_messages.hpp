// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/offer_preferences.hpp"
#include "actors/local_messages.hpp"

#include <chrono>
#include <compare>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

// What the master and the allocator tell each other about demands and
// preemption. See docs/decisions/demands.md.

namespace agora {

/// Limits a demand's tasks for each value of an attribute.
struct spread_limit {
  v1::scheduler::AttributeConstraint::Selector selector;
  uint32_t tasks_per_value = 1;
  /// The tasks that run already, by value.
  std::map<std::string, uint32_t> running = {};
  /// Prefers the value with the fewest tasks, as GROUP_BY does.
  bool balances = false;
};

/// What a framework waits for. The master has validated it.
struct demand_spec {
  std::string name;
  std::string role;
  /// One task's scalars and fixed ports, without reservations. Not empty.
  resources shape;
  /// Tasks that are not launched yet. Only the framework lowers it.
  uint32_t count = 1;
  /// Further ports of each task, with any numbers.
  uint32_t any_ports = 0;
  int32_t priority = 0;
  bool preemptible = false;
  bool all_or_none = false;
  /// Prefers the fullest agents instead of the emptiest.
  bool packed = false;
  /// Whose static reservations it takes, with `*` for unreserved resources.
  /// Empty: all that the role may use.
  std::set<std::string, std::less<>> accepted_roles = {};
  /// Whether the demand's constraints allow an agent. Null allows all. It runs
  /// in the allocator, so it must own what it reads. The traits may be null.
  std::function<bool(const agent_id&, const std::string& hostname,
                     const agent_traits*)>
    allows = {};
  /// What `allows` asks for, as a list for people. It may be empty.
  std::string conditions = {};
  std::vector<spread_limit> spread_limits = {};
  /// Set for a service: its instances that run already, by agent.
  std::optional<std::map<agent_id, uint32_t>> replicas = {};
};

struct demand_key {
  framework_id framework;
  std::string name;

  auto operator<=>(const demand_key&) const = default;
};

// -- master to allocator ------------------------------------------------------

/// Adds a demand, or replaces the one of that name, which keeps its age. It is
/// ignored unless the framework is active in the role. A demand ends when its
/// framework becomes inactive or leaves the role. SUPPRESS does not affect it.
struct demand_set {
  framework_id framework;
  demand_spec spec;
};

struct demand_withdrawn {
  demand_key demand;
};

/// A part of what the framework uses belongs to a preemptible task. Sent after
/// the change that made it used, and again when the task begins to end.
/// agent_offerable and agent_removed forget the agent's tasks.
struct preemptible_set {
  framework_id framework;
  std::string role;
  agent_id agent;
  task_id task;
  resources amount;
  int32_t priority = 0;
  /// A time or log index. A larger one is younger.
  int64_t started = 0;
  /// The longest time from a preemption to its end: drain and grace period.
  std::chrono::nanoseconds grace{};
  /// The framework's tasks of one gang or task group end together.
  std::string group = {};
  /// It is being killed already. False for a victim that the master spares.
  bool ending = false;
};

/// Sent in the same batch as the task's used_released.
struct preemptible_removed {
  framework_id framework;
  agent_id agent;
  task_id task;
};

/// A revocable offer is no longer outstanding. Sent before its resources return
/// or are used: the amounts alone do not tell it from an ordinary offer.
struct loan_ended {
  framework_id framework;
  std::string role;
  agent_id agent;
  resources amount;
};

/// The framework gets no revocable offers until its next framework_active.
struct loans_stopped {
  framework_id framework;
};

/// What the agent's tasks reserve but do not use, as lent_cpus and lent_mem.
/// It holds until the agent is announced again, or withdrawn.
struct lendable_set {
  agent_id agent;
  resources amount;
};

struct demand_change {
  std::variant<demand_set, demand_withdrawn, preemptible_set,
               preemptible_removed, loan_ended, loans_stopped, lendable_set>
    what;
};

template <class Change>
allocation_change to_allocation_change(Change what) {
  return std::make_shared<const demand_change>(demand_change{std::move(what)});
}

// -- allocator to master ------------------------------------------------------

enum class preemption_reason {
  below_guarantee,
  not_preemptible,
  higher_priority,
};

/// A task to end. Every member of its group is named too.
struct planned_preemption {
  framework_id framework;
  agent_id agent;
  task_id task;
  /// The name is empty if a framework without demands takes back a guarantee.
  demand_key for_demand;
  std::string for_role;
  preemption_reason reason = preemption_reason::not_preemptible;
};

/// Rescind the framework's offers of this agent in this role.
struct planned_rescind {
  framework_id framework;
  std::string role;
  agent_id agent;
};

enum class demand_phase { waiting, never_fits, holding, preempting, offered };

/// Sent when it changes.
struct demand_status {
  demand_key demand;
  demand_phase phase = demand_phase::waiting;
  /// For people. It names nothing of other tenants.
  std::string message = {};
  /// Tasks for which room is held or on offer.
  uint32_t held = 0;
  /// Preempted tasks whose end it waits for.
  uint32_t victims = 0;
  /// See DemandStatus.code.
  std::string code = {};

  bool operator==(const demand_status&) const = default;
};

struct demand_decisions {
  std::vector<planned_preemption> preemptions;
  std::vector<planned_rescind> rescinds;
  std::vector<demand_status> statuses;
};

} // namespace agora
