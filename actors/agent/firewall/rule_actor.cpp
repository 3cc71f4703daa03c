// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/rule_actor.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/workers/run_job.hpp"

#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <algorithm>
#include <deque>

namespace agora::firewall {

namespace {

using network::RuleState;

constexpr std::chrono::seconds lookup_interval{30};
constexpr std::chrono::seconds change_timeout{120};

using rule_actor
  = caf::typed_actor<caf::reacts_to<rule_edit>, caf::reacts_to<machine_list>,
                     // INTERNAL: time to watch the kernel again.
                     caf::reacts_to<caf::tick_atom>,
                     // INTERNAL: time to look up a name that has failed.
                     caf::reacts_to<caf::get_atom>,
                     // INTERNAL: the oldest waiter may be overdue.
                     caf::reacts_to<caf::timeout_atom>>;

struct rule_waiter {
  uint64_t revision = 0;
  caf::actor_clock::time_point deadline;
  std::function<void(const status&)> done;
};

struct rule_round {
  RuleState state;
  rule_outcome outcome = {};
  /// Set if the round has looked up the machines.
  std::optional<std::vector<std::string>> unresolved = {};
};

struct rule_actor_state {
  static inline const char* name = "rule keeper";

  std::shared_ptr<rule_effects> effects;
  std::function<void(rule_snapshot)> publish;
  RuleState wanted;
  rule_snapshot in_force;
  uint64_t revision = 0;
  uint64_t applied = 0;
  /// Oldest first. Each container has at most a few.
  std::deque<rule_waiter> waiters;

  network::Machines hosts;
  /// The next round looks `hosts` up.
  bool needs_lookup = false;
  std::vector<std::string> unresolved;

  bool needs_survey = false;
  bool is_applying = false;
  bool is_retrying_lookup = false;
  bool has_timeout = false;
  bool is_stopping = false;

  job_lane rounds{"firewall"};
  job_lane watch{"firewall watch", {.is_watch = true}};
  job_lane lookups{"name lookups"};
};

using rule_self = rule_actor::stateful_pointer<rule_actor_state>;

void retry_lookup_later(rule_self self) {
  auto& state = self->state;
  if (!state.unresolved.empty()
      && !std::exchange(state.is_retrying_lookup, true))
    self->delayed_send(self, lookup_interval, caf::get_atom::value);
}

void finish_round(rule_self self, uint64_t revision, rule_round round) {
  auto& state = self->state;
  if (round.unresolved) {
    *state.wanted.mutable_machines() = round.state.machines();
    *state.wanted.mutable_names() = round.state.names();
    state.unresolved = std::move(*round.unresolved);
    if (!state.unresolved.empty())
      logfmt::warn("machines not resolved count={} first={}",
                   state.unresolved.size(), state.unresolved.front());
    retry_lookup_later(self);
  }
  if (round.outcome.table && !state.in_force.outcome.table)
    logfmt::warn("machine rules not loaded reason={}",
                 text_of(round.outcome.table));
  if (std::exchange(state.applied, revision) == 0)
    self->delayed_send(self, watch_interval, caf::tick_atom::value);
  state.in_force
    = {std::move(round.state), std::move(round.outcome), state.needs_lookup};
  state.publish(state.in_force);
  for (auto& waiters = state.waiters;
       !waiters.empty() && waiters.front().revision <= revision;
       waiters.pop_front())
    waiters.front().done(state.in_force.outcome.table);
}

/// One round runs at a time, and the changes that come meanwhile share the
/// next.
void start_round(rule_self self) {
  auto& state = self->state;
  if (state.is_applying)
    return;
  auto has_changed = state.applied < state.revision;
  auto surveys = std::exchange(state.needs_survey, false);
  if (!has_changed && state.is_stopping)
    return self->quit();
  if (!has_changed && !surveys)
    return;
  state.is_applying = true;
  std::optional<network::Machines> hosts;
  if (std::exchange(state.needs_lookup, false))
    hosts = state.hosts;
  run_job(
    self, state.rounds,
    [effects = state.effects, round = rule_round{state.wanted}, hosts,
     has_changed, surveys = surveys || state.applied == 0](
      const std::stop_token&) mutable -> result<rule_round> {
      if (hosts)
        round.unresolved
          = resolve_machines(*hosts, round.state,
                             std::bind_front(&rule_effects::resolve, effects));
      round.outcome = effects->apply(round.state, has_changed, surveys);
      return std::move(round);
    },
    [self, revision = state.revision](result<rule_round> round) {
      self->state.is_applying = false;
      finish_round(self, revision,
                   round
                     ? std::move(*round)
                     : rule_round{self->state.wanted, {{}, round.error(), {}}});
      start_round(self);
    });
}

/// All waiters share one timer, because each timer costs system calls.
void expire_waiters(rule_self self) {
  auto& waiters = self->state.waiters;
  auto now = self->clock().now();
  for (; !waiters.empty() && waiters.front().deadline <= now;
       waiters.pop_front())
    waiters.front().done(fail(errc::timeout, "nft or iptables does not end"));
  if (!waiters.empty() && !std::exchange(self->state.has_timeout, true))
    self->delayed_send(self, waiters.front().deadline - now,
                       caf::timeout_atom::value);
}

void take_edit(rule_self self, rule_edit& edit) {
  auto& state = self->state;
  auto has_changed = edit.change && edit.change(state.wanted);
  if (has_changed)
    ++state.revision;
  start_round(self);
  if (!edit.done)
    return;
  if (!has_changed && edit.awaits_only_change)
    return edit.done({});
  if (state.applied == state.revision)
    return edit.done(state.in_force.outcome.table);
  state.waiters.push_back({state.revision, self->clock().now() + change_timeout,
                           std::move(edit.done)});
  expire_waiters(self);
}

void look_up_machines(rule_self self) {
  self->state.needs_lookup = true;
  ++self->state.revision;
  start_round(self);
}

/// Only a name that resolves again costs a round, which each task's start would
/// wait for.
void retry_lookup(rule_self self) {
  auto& state = self->state;
  state.is_retrying_lookup = !state.unresolved.empty();
  if (!state.is_retrying_lookup)
    return;
  std::rotate(state.unresolved.begin(), state.unresolved.begin() + 1,
              state.unresolved.end());
  run_job(
    self, state.lookups,
    [effects = state.effects,
     host = state.unresolved.front()](const std::stop_token&) -> result<bool> {
      return !effects->resolve(host).empty();
    },
    [self](const result<bool>& resolves) {
      self->state.is_retrying_lookup = false;
      retry_lookup_later(self);
      if (resolves && *resolves)
        look_up_machines(self);
    });
}

void watch_rules(rule_self self) {
  run_job(
    self, self->state.watch,
    [effects
     = self->state.effects](const std::stop_token& stop) -> result<bool> {
      return effects->watch(stop);
    },
    [self](const result<bool>& is_due) {
      self->delayed_send(self, watch_interval, caf::tick_atom::value);
      self->state.needs_survey = !is_due || *is_due;
      start_round(self);
    });
}

rule_actor::behavior_type
keep_rules(rule_self self, RuleState stored,
           std::shared_ptr<rule_effects> effects,
           std::function<void(rule_snapshot)> publish) {
  self->state.wanted = self->state.in_force.state = std::move(stored);
  self->state.effects = std::move(effects);
  self->state.publish = std::move(publish);
  self->set_exit_handler([self](const caf::exit_msg&) {
    self->state.is_stopping = true;
    start_round(self);
  });
  return {
    [self](rule_edit& edit) {
      take_edit(self, edit);
    },
    [self](machine_list& machines) {
      self->state.hosts = std::move(machines.hosts);
      self->state.in_force.awaits_machines = true;
      self->state.publish(self->state.in_force);
      look_up_machines(self);
    },
    [self](caf::tick_atom) {
      watch_rules(self);
    },
    [self](caf::get_atom) {
      retry_lookup(self);
    },
    [self](caf::timeout_atom) {
      self->state.has_timeout = false;
      expire_waiters(self);
    },
  };
}

} // namespace

std::vector<std::string> resolve_machines(
  const network::Machines& hosts, RuleState& state,
  const std::function<std::vector<std::string>(const std::string&)>& resolve) {
  auto known = std::exchange(*state.mutable_names(), {});
  std::vector<std::string> unresolved;
  std::set<std::string> all;
  for (const auto& host : hosts.hosts()) {
    auto addresses = resolve(host);
    if (addresses.empty()) {
      unresolved.push_back(host);
      addresses.assign(known[host].hosts().begin(), known[host].hosts().end());
    }
    if (addresses != std::vector{host})
      (*state.mutable_names())[host].mutable_hosts()->Add(addresses.begin(),
                                                          addresses.end());
    all.insert(addresses.begin(), addresses.end());
  }
  state.mutable_machines()->mutable_hosts()->Assign(all.begin(), all.end());
  return unresolved;
}

caf::actor spawn_rule_actor(caf::actor_system& system, RuleState state,
                            std::shared_ptr<rule_effects> effects,
                            std::function<void(rule_snapshot)> publish) {
  return caf::actor_cast<caf::actor>(system.spawn(
    keep_rules, std::move(state), std::move(effects), std::move(publish)));
}

} // namespace agora::firewall
