// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/run_scheduler_actor.hpp"

#include "actors/frameworks/batch/rank_prefixer.hpp"
#include "actors/frameworks/batch/run_planner.hpp"
#include "actors/frameworks/kit/task_end.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <utility>

namespace agora {

namespace {

using namespace std::chrono_literals;
using v1::scheduler::Event;

using run_self = run_actor::stateful_pointer<run_state>;

/// How often a task may be launched, counting offers that were gone.
constexpr unsigned attempts_limit = 100;
/// For the whole output of the task to be copied.
// In seconds: CAF has no timeouts in hours.
constexpr std::chrono::seconds copy_timeout = 24h * 365;
/// Looks, a second apart, for an agent that is away while its task runs on. If
/// it stays away for longer, the cluster says that the task is lost.
constexpr unsigned away_limit = 90;
/// After so long without a fitting offer, the user is told.
constexpr auto patience = 10s;

void say(run_self self, const std::string& text) {
  if (!self->state.options.quiet)
    std::fprintf(stderr, "%s\n", printable(text).c_str());
}

void send(run_self self, v1::scheduler::Call call) {
  self->send(self->state.driver, std::move(call));
}

/// A name that people can type, and that no other `run` has: the last part of
/// the framework's id tells them apart.
std::string next_task_id(run_self self) {
  auto& state = self->state;
  auto& framework = state.framework.value();
  auto number = framework.substr(framework.rfind('-') + 1);
  return state.options.name + "-" + number + "."
         + std::to_string(state.attempts + 1);
}

void state_demand(run_self self) {
  auto& state = self->state;
  std::vector<v1::Demand> wanted;
  if (!state.launched && (state.is_stalled || needs_demand(state.options)))
    state.agents.restrict(wanted.emplace_back(run_demand(state.options)));
  if (auto call = state.demands.replace(std::move(wanted)))
    send(self, std::move(*call));
}

void launch(run_self self, const std::vector<placed_rank>& ranks) {
  auto& state = self->state;
  ++state.attempts;
  state.launched = true;
  state.mismatch.reset();
  state.members.clear();
  std::vector<v1::OfferID> offers;
  std::vector<v1::TaskInfo> tasks;
  for (const auto& [offer, task] : ranks) {
    say(self, "task " + task.task_id().value() + " of framework "
                + state.framework.value() + " on " + offer->hostname());
    state.members.push_back({task.task_id(), task.agent_id()});
    if (offers.empty() || offers.back().value() != offer->id().value())
      offers.push_back(offer->id());
    tasks.push_back(task);
  }
  send(self, state.options.gang > 0 ? calls::launch_gang(offers, std::move(tasks))
     : calls::accept(*ranks.front().offer, std::move(tasks)));
  state_demand(self);
  send(self, calls::suppress());
}

void on_offers(run_self self, const Event::Offers& event) {
  auto& state = self->state;
  auto takes_any = !needs_demand(state.options);
  std::vector<const v1::Offer*> usable;
  for (const auto& offer : event.offers())
    if (!state.launched && state.agents.admits(offer) && (takes_any || offer.has_demand()))
      usable.push_back(&offer);
  auto ranks = plan_run(state.options, usable, next_task_id(self));
  if (!ranks.empty())
    launch(self, ranks);
  std::vector<v1::OfferID> unused;
  for (const auto& offer : event.offers())
    if (std::ranges::count(ranks, &offer, &placed_rank::offer) == 0)
      unused.push_back(offer.id());
  if (!unused.empty())
    send(self, calls::decline(unused));
  if (auto question = state.agents.take_question(self->clock().now()))
    send(self, std::move(*question));
}

void end(run_self self) {
  send(self, calls::teardown());
  self->quit();
}

void end_unlaunched(run_self self, v1::TaskState how) {
  self->state.outcome->status.set_state(how);
  end(self);
}

/// Whether nobody can be asked for the rest of the output: waiting for an agent
/// that is lost would be waiting for its return.
bool output_is_lost(v1::TaskState state) {
  return state == v1::TASK_LOST || state == v1::TASK_GONE
         || state == v1::TASK_GONE_BY_OPERATOR || state == v1::TASK_DROPPED
         || state == v1::TASK_UNKNOWN;
}

void end_if_done(run_self self) {
  if (std::ranges::all_of(self->state.members, [](const run_member& one) {
        return one.end && (one.copying == 0 || output_is_lost(*one.end));
      }))
    end(self);
}

void kill_tasks(run_self self) {
  self->state.interrupted = true;
  for (const auto& member : self->state.members)
    if (!member.end)
      send(self, calls::kill(member.task));
}

void report_cut(run_outcome& outcome, const char* stream,
                const caf::error& why) {
  std::fprintf(stderr, "cannot copy %s: %s\n", stream,
               printable(describe(why)).c_str());
  outcome.output_is_cut = true;
}

void copy_ended(run_self self, size_t rank, const char* stream, const caf::error& why) {
  auto& state = self->state;
  auto& member = state.members.at(rank);
  // A broken gang's task may be killed before it has a sandbox.
  auto has_no_sandbox = state.options.gang > 0 && member.end == v1::TASK_KILLED && code_of(why) == errc::not_found;
  if (why && !has_no_sandbox)
    report_cut(*state.outcome, stream, why);
  // As a program that writes to a closed pipe ends. It would wait for ever.
  if (why && !member.end)
    kill_tasks(self);
  --member.copying;
  end_if_done(self);
}

void copy(run_self self, size_t rank, const char* stream, const file_sink& sink) {
  auto& state = self->state;
  auto& member = state.members.at(rank);
  ++member.copying;
  auto lines = state.options.gang > 0 ? std::make_shared<rank_prefixer>(rank) : nullptr;
  read_sandbox what;
  what.agent = member.agent;
  what.file.framework = state.framework;
  what.file.task = member.task;
  what.file.path = stream;
  what.file.follow = true;
  what.file.consume = what.file.whole = true;
  // A person who types waits for the echo.
  if (state.options.attach_input)
    what.file.poll_first = what.file.poll_last = 20ms;
  what.file.away_limit = away_limit;
  // If a file cannot take the output, the task goes on and the rest is dropped.
  what.sink = [outcome = state.outcome, stream, sink, lines,
               is_dropped = false](std::string_view data) mutable {
    auto failed = is_dropped ? status{} : lines ? sink(lines->add(data)) : sink(data);
    if (!failed || code_of(failed) == errc::session_lost)
      return failed;
    is_dropped = true;
    report_cut(*outcome, stream, failed);
    return status{};
  };
  self->request(state.reader, copy_timeout, std::move(what))
    .then(
      [=] {
        copy_ended(self, rank, stream, lines ? sink(lines->finish()) : status{});
      },
      [=](const caf::error& reason) {
        copy_ended(self, rank, stream, reason);
      });
}

void copy_output(run_self self, size_t rank) {
  auto& state = self->state;
  if (std::exchange(state.members.at(rank).copy_begun, true) || !state.reader)
    return;
  copy(self, rank, "stdout", state.sinks.out);
  copy(self, rank, "stderr", state.sinks.err);
}

/// A gang ends as the task that broke it, whose status may arrive after those
/// of the tasks that were killed for it.
int blame_of(const v1::TaskStatus& status) {
  if (!kit::has_ended(status.state()) || status.state() == v1::TASK_FINISHED)
    return 0;
  return status.reason() == v1::TaskStatus::REASON_GANG_BROKEN ? 1 : 2;
}

/// @returns whether `status` shows that the launch does not count.
bool void_launch(run_self self, const v1::TaskStatus& status) {
  auto& state = self->state;
  if (std::ranges::any_of(state.members, &run_member::copy_begun))
    return false;
  auto is_void = kit::has_ended(status.state())
                 && kit::classify_end(status) == kit::task_end::never_started;
  if (state.interrupted) {
    // As if the interrupt had come before the launch.
    if (is_void)
      end_unlaunched(self, v1::TASK_KILLED);
    return is_void;
  }
  if (state.agents.learn_from(status))
    state.mismatch = status;
  else if (!is_void || state.attempts >= attempts_limit)
    return false;
  state.launched = false;
  state.outcome->status.Clear();
  send(self, calls::revive());
  return true;
}

void on_update(run_self self, const v1::TaskStatus& status) {
  auto& state = self->state;
  auto member = std::ranges::find_if(state.members, [&](const run_member& one) {
    return one.task.value() == status.task_id().value();
  });
  if (!state.launched || member == state.members.end() || member->end || void_launch(self, status))
    return;
  // A gang has not succeeded before its last task has.
  auto is_partial = status.state() == v1::TASK_FINISHED && std::ranges::count_if(state.members, [](const run_member& one) { return !one.end; }) > 1;
  if (auto blame = blame_of(state.outcome->status); !is_partial && (blame == 0 || blame_of(status) > blame))
    state.outcome->status = status;
  auto ran
    = status.state() == v1::TASK_RUNNING || status.state() == v1::TASK_FINISHED
      || status.state() == v1::TASK_FAILED || status.state() == v1::TASK_KILLED;
  if (status.state() == v1::TASK_RUNNING && state.options.attach_input
      && !member->copy_begun)
    state.options.attach_input(status);
  // A container that has not started may have no sandbox. The message says why.
  auto has_no_output
    = state.options.container.has_type() && status.has_reason()
      && (status.reason() == v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED
          || status.reason()
               == v1::TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH);
  if (ran && !has_no_output)
    copy_output(self, static_cast<size_t>(member - state.members.begin()));
  if (!kit::has_ended(status.state()))
    return;
  member->end = status.state();
  if (status.state() != v1::TASK_FINISHED)
    say(self, "task " + member->task.value() + ": "
                + v1::TaskState_Name(status.state())
                + (status.message().empty() ? "" : ": " + status.message()));
  end_if_done(self);
}

void on_agents(run_self self, const Event::Agents& page) {
  auto& state = self->state;
  if (state.launched)
    return;
  auto next = state.agents.take_page(page);
  if (state.mismatch && state.agents.has_given_up()) {
    state.launched = true;
    // The master has ended the rest of a gang meanwhile.
    for (auto& member : state.members)
      if (member.task.value() != state.mismatch->task_id().value())
        member.end = v1::TASK_KILLED;
    on_update(self, *std::exchange(state.mismatch, std::nullopt));
  } else if (next) {
    send(self, std::move(*next));
  }
}

void handle_event(run_self self, const Event& event) {
  switch (event.type()) {
    case Event::SUBSCRIBED:
      self->state.framework = event.subscribed().framework_id();
      self->delayed_send(self, ordinary_offers_for, caf::timeout_atom::value);
      return;
    case Event::OFFERS:
      return on_offers(self, event.offers());
    case Event::AGENTS:
      return on_agents(self, event.agents());
    case Event::UPDATE:
      return on_update(self, event.update().status());
    default: // ERROR is reported by the program.
      return;
  }
}

void on_event(run_self self, const Event& event) {
  auto& state = self->state;
  for (const auto& problem : state.demands.observe(event)) {
    // A gang, a priority or borrowed room cannot be had without the demand.
    if (needs_demand(state.options) && state.demands.state_of(run_demand(state.options).name()) == v1::DemandStatus::REFUSED) {
      std::fprintf(stderr, "error: %s\n", printable(problem).c_str());
      return end_unlaunched(self, v1::TASK_ERROR);
    }
    say(self, problem);
  }
  handle_event(self, event);
  state_demand(self);
}

void on_impatience(run_self self) {
  auto& state = self->state;
  if (state.launched || state.framework.value().empty())
    return;
  say(self, "no offer fits so far; `agora explain framework "
              + state.framework.value() + "` says why" + state.agents.note());
}

void on_interrupt(run_self self) {
  auto& state = self->state;
  state.interrupted = true;
  if (state.launched) {
    say(self, "killing the task; interrupt again not to wait for it");
    return kill_tasks(self);
  }
  end_unlaunched(self, v1::TASK_KILLED);
}

} // namespace

run_actor::behavior_type
run_scheduler(run_self self, framework_driver_actor driver, run_options options,
              run_sinks sinks,
              const std::function<sandbox_reader_actor(
                caf::actor_system&, const caf::strong_actor_ptr&)>& reader,
              std::shared_ptr<run_outcome> outcome) {
  auto& state = self->state;
  state.driver = std::move(driver);
  state.options = std::move(options);
  state.agents = agent_filter{state.options.container};
  state.sinks = std::move(sinks);
  state.outcome = std::move(outcome);
  if (reader)
    state.reader
      = reader(self->system(), caf::actor_cast<caf::strong_actor_ptr>(self));
  self->delayed_send(self, patience, caf::tick_atom::value);
  return {
    [self](const Event& event) {
      on_event(self, event);
    },
    [self](caf::tick_atom) {
      on_impatience(self);
    },
    [self](caf::timeout_atom) {
      self->state.is_stalled = true;
      state_demand(self);
    },
    [self](caf::close_atom) {
      on_interrupt(self);
    },
  };
}

} // namespace agora
