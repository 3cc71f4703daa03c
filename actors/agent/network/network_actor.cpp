// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The network actor's messages, its waiting tasks and its plans.
#include "actors/agent/network/network_state.hpp"
#include "runtime/base/logfmt.hpp"

#include <caf/actor_system.hpp>

#include <algorithm>
#include <utility>

namespace agora::network {

namespace {

constexpr std::chrono::seconds retry_pause{1};

network_actor::behavior_type
drive_network(network_actor::stateful_pointer<network_state> self,
              std::shared_ptr<network_books> books,
              std::shared_ptr<network_effects> effects,
              std::chrono::milliseconds timeout) {
  auto* state = &self->state;
  state->self = self;
  state->books = std::move(books);
  state->effects = std::move(effects);
  state->timeout = timeout;
  self->set_exit_handler([state](const caf::exit_msg&) {
    state->turn([&] {
      state->stop();
    });
  });
  return {
    [state](const view_change& change) {
      state->turn([&] {
        state->follow(change);
      });
    },
    [state](task_wait& wait) {
      state->turn([&] {
        state->add_waiter(std::move(wait));
      });
    },
    [state](lease_end) {
      state->turn([&] {
        state->note_lease_end();
      });
    },
    [](const actor_continuation& timer) {
      timer.run();
    },
  };
}

} // namespace

caf::actor spawn_network_actor(caf::actor_system& system,
                               std::shared_ptr<network_books> books,
                               std::shared_ptr<network_effects> effects,
                               std::chrono::milliseconds timeout) {
  return caf::actor_cast<caf::actor>(
    system.spawn(drive_network, std::move(books), std::move(effects), timeout));
}

void network_state::turn(const std::function<void()>& step) {
  const std::lock_guard guard{books->mutex};
  step();
  keep_view();
  if (is_active_) {
    keep_surveying();
    keep_kernel();
    keep_checking();
  }
  answer_waiters();
  if (is_stopping_ && !is_applying_ && !is_storing_ && clearings_ == 0)
    self->quit();
}

void network_state::follow(const view_change& change) {
  is_active_
    = !is_stopping_ && (is_active_ || machine().inputs().view.settings());
  for (const auto& probe : change.probes)
    start_probe(probe);
  if (change.has_drains)
    check_drains();
  books->notify();
}

void network_state::add_waiter(task_wait wait) {
  auto is_release = wait.awaited == task_wait::goal::release;
  if (is_release && machine().remove_member(wait.member, now()))
    books->spaces.erase(wait.member.address());
  if (is_release && !is_active_)
    return remove_unused_rules(std::move(wait.done));
  waiters_.push_back(
    {std::move(wait), now() + (is_release ? retry_pause : timeout)});
  announce(waiters_.back().wait);
}

void network_state::note_lease_end() {
  has_ended_leases_ = true;
}

void network_state::stop() {
  is_active_ = false;
  is_stopping_ = true;
  flows_.cancel();
  clear_lease_flows();
}

void network_state::after(caf::timespan delay, std::function<void()> step) {
  self->delayed_send(self, delay,
                     actor_continuation{std::bind_front(
                       &network_state::turn, this, std::move(step))});
}

void network_state::keep_view() {
  auto write = is_storing_ ? std::nullopt : books->journal.take();
  if (!write)
    return;
  is_storing_ = true;
  run_job(
    self, file_,
    [effects = effects, write = std::move(*write)](const auto&) {
      return effects->store_view(write);
    },
    [this](const status& err) {
      turn([&] {
        is_storing_ = false;
        if (!err)
          return;
        logfmt::warn("network view not stored reason={}", text_of(err));
        books->journal.forget_file();
      });
    });
}

void network_state::announce(const task_wait& wait) {
  machine().expect(identity_of(wait.member.identity()), now());
  books->notify();
  // Only a report drops the clients that have lingered long enough.
  linger_end_ = now() + network_machine::client_linger;
  await_linger();
}

void network_state::await_linger() {
  if (now() < linger_end_ && !std::exchange(has_linger_timer_, true))
    after(network_machine::client_linger, [this] {
      has_linger_timer_ = false;
      books->notify();
      await_linger();
    });
}

std::optional<status> network_state::answer_for(const waiter& waiting) const {
  const auto& [wait, deadline] = waiting;
  auto is_overdue = !is_active_ || now() >= deadline;
  // A successor at this address starts only after a later plan, so a timeout
  // here leaves it no rights.
  if (wait.awaited == task_wait::goal::release)
    return is_overdue || !machine().needs_plan() ? std::optional{status{}}
                                                 : std::nullopt;
  auto problem = machine().problem();
  if (wait.awaited == task_wait::goal::layout
        ? machine().layout() || !problem.empty()
        : machine().is_admitted(wait.member))
    return status{};
  if (!is_overdue && books->wake)
    return std::nullopt;
  return fail(errc::timeout,
              problem.empty()
                ? "no leading master has answered; see `agora network`"
                : problem);
}

void network_state::answer_waiters() {
  std::erase_if(waiters_, [this](const waiter& waiting) {
    auto answer = answer_for(waiting);
    if (answer)
      waiting.wait.done(*answer);
    return answer.has_value();
  });
  if (waiters_.empty() || std::exchange(has_wait_timer_, true))
    return;
  auto first = std::ranges::min_element(waiters_, {}, &waiter::deadline);
  after(std::min<caf::timespan>(retry_pause, first->deadline - now()), [this] {
    has_wait_timer_ = false;
    for (const auto& waiting : waiters_)
      announce(waiting.wait);
  });
}

void network_state::remove_unused_rules(
  std::function<void(const status&)> done) {
  if (is_stopping_ || !machine().inputs().members.empty())
    return done({});
  run<bool>(
    rules_,
    [effects = effects](const auto&) {
      return effects->apply({}, true);
    },
    [done = std::move(done)](const result<bool>& outcome) {
      done(outcome ? status{} : outcome.error());
    });
}

void network_state::keep_kernel() {
  if (is_applying_)
    return;
  // Not while a plan is in flight, whose success would undo this.
  if (std::exchange(is_damaged_, false)) {
    machine().forget_kernel();
    must_restore_ = true;
    retry_due_ = {};
  }
  if (machine().needs_plan() && now() >= retry_due_ && !greet_strangers())
    apply_plan();
  if (auto problem = machine().problem();
      std::exchange(logged_problem_, problem) != problem && !problem.empty())
    logfmt::warn("agent takes no task on the cluster network reason={}",
                 problem);
}

bool network_state::greet_strangers() {
  std::vector<peer_node> strangers;
  // No route leads to a peer that has only just joined.
  for (const auto& peer : machine().pinged().used)
    if (in_force_.layout && !greeted_.contains(peer.tasks.first)
        && std::ranges::find(in_force_.peers, peer) != in_force_.peers.end()) {
      strangers.push_back(peer);
      greeted_.insert(peer.tasks.first);
    }
  if (strangers.empty())
    return false;
  is_applying_ = true;
  run<kernel_findings>(
    rules_,
    [effects = effects, strangers](const auto&) {
      return effects->greet(strangers);
    },
    [this](result<kernel_findings>& found) {
      is_applying_ = false;
      if (found)
        take_pings(*found);
    });
  return true;
}

void network_state::apply_plan() {
  is_applying_ = true;
  auto plan = std::make_shared<kernel_plan>(machine().plan());
  run<bool>(
    rules_,
    [effects = effects, plan,
     restores = std::exchange(must_restore_, false)](const auto&) {
      return effects->apply(*plan, restores);
    },
    [this, plan](const result<bool>& is_applied) {
      is_applying_ = false;
      if (!is_applied) {
        machine().applied(*plan, text_of(is_applied.error()));
        retry_due_ = now() + retry_pause;
        after(retry_pause, [] {});
      } else if (*is_applied) {
        take_applied(std::move(*plan));
      }
      is_damaged_ = is_damaged_ || (is_applied && !*is_applied);
      books->notify();
    });
}

void network_state::take_applied(kernel_plan plan) {
  machine().applied(plan, "");
  has_stale_flows_ = std::exchange(plan.rules, {}).unroutes || has_stale_flows_;
  // The rounds forget the peers that are no longer used.
  auto greeted = std::exchange(greeted_, {});
  for (const auto& peer : plan.pinged.used)
    if (plan.layout)
      greeted_.insert(greeted.extract(peer.tasks.first));
  in_force_ = std::move(plan);
  watch_kernel();
}

void network_state::take_pings(kernel_findings& found) {
  if (found.serial < pings_serial_)
    return;
  pings_serial_ = found.serial;
  if (machine().set_peer_problems(std::move(found.problems),
                                  std::move(found.unheard)))
    books->notify();
}

void network_state::watch_kernel() {
  if (!in_force_.layout || std::exchange(watches_kernel_, true))
    return;
  after(check_interval, [this] {
    run<kernel_findings>(
      kernel_watch_, std::bind_front(&network_effects::watch_kernel, effects),
      [this](result<kernel_findings>& found) {
        if (found && !found->is_intact) {
          logfmt::warn("network rules or routes were removed; restoring them");
          is_damaged_ = true;
        }
        if (found)
          take_pings(*found);
        watches_kernel_ = false;
        watch_kernel();
      });
  });
}

} // namespace agora::network
