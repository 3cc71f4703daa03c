// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/host_actor.hpp"

#include "actors/frameworks/kit/api_frontend.hpp"
#include "actors/frameworks/kit/background_client.hpp"
#include "actors/frameworks/kit/companion_runner.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/exception_text.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/wakeup_timer.hpp"
#include "runtime/contract/leader_term.hpp"
#include "runtime/contract/loading_schedulers.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/contract/sent_files.hpp"
#include "runtime/contract/state_limits.hpp"
#include "runtime/messaging/address.hpp"

#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace agora::kit {

namespace {

using std::chrono::milliseconds;
using steady_time = std::chrono::steady_clock::time_point;
using v1::scheduler::Event;

/// The driver repeats a request at every new leader, so only an outage of the
/// masters this long ends the scheduler.
constexpr std::chrono::hours state_timeout{24};
/// Further updates that arrive while the state loads come again later.
constexpr size_t early_updates_limit = 100'000;
constexpr std::chrono::seconds keep_alive_interval{10};
constexpr std::chrono::seconds clock_check_interval{1};
/// A smaller difference is the time between the readings of the two clocks.
constexpr milliseconds least_clock_step{5};

struct scheduler_state {
  static inline const char* name = "scheduler-host";

  /// The actor's time at the Unix epoch.
  steady_time origin;
  /// Set if `origin` follows its steps.
  wall_clock followed_clock;
  caf::actor_addr owner;
  framework_driver_actor driver;
  /// As it subscribes.
  v1::FrameworkInfo info;
  std::unique_ptr<scheduler_machine> machine;
  std::unique_ptr<scheduler_api> api;
  std::unique_ptr<companion_runner> companion;
  std::optional<api_frontend> frontend;
  /// These two are about the master that it has last subscribed to.
  uint64_t leader_term = 0;
  bool has_old_leader = false;
  size_t loaded_keys = 0;
  /// While loading: what an earlier scheduler has left under journal_prefix.
  std::map<std::string, std::string> journal;
  enum class phase : uint8_t { waiting, loading, active } at = phase::waiting;
  std::vector<Event> early_updates;
  std::optional<commit> in_flight;
  bool flush_sent = false;
  wakeup_timer timer;
  steady_time keep_alive_at;

  scheduler_api& served_api() const {
    return companion ? companion->gate() : *api;
  }
};

using scheduler_ptr = host_actor::stateful_pointer<scheduler_state>;

/// Tells the machine the present time, and returns it.
timestamp update_time(scheduler_ptr self) {
  auto& state = self->state;
  if (state.followed_clock) {
    // In this order, a pause between the readings makes nothing start early.
    auto wall = state.followed_clock().time_since_epoch();
    steady_time origin = self->clock().now() - wall;
    if (std::chrono::abs(origin - state.origin) >= least_clock_step)
      state.origin = origin;
  }
  auto now
    = std::chrono::floor<milliseconds>(self->clock().now() - state.origin);
  state.machine->set_time(now.count());
  if (state.companion)
    state.companion->gate().set_time(now.count());
  return now.count();
}

void request_flush(scheduler_ptr self) {
  if (!std::exchange(self->state.flush_sent, true))
    self->send(self, caf::flush_atom::value);
}

void release(scheduler_ptr self, commit done) {
  auto& state = self->state;
  for (auto& call : done.calls)
    self->send(state.driver, std::move(call));
  state.served_api().publish(std::move(done.events));
  for (const auto& reply : done.replies)
    reply();
  if (done.notifies_owner)
    if (auto owner = caf::actor_cast<host_actor>(state.owner))
      self->send(owner, caf::update_atom::value);
  // The commit may have created the companion that requests wait for, or have
  // released a call to it.
  if (state.companion
      && (state.companion->gate().next_deadline() || !done.replies.empty()))
    request_flush(self);
}

transact_state take_writes(commit& from) {
  transact_state transaction{{}, state_timeout};
  for (auto& [key, value] : std::exchange(from.writes, {}))
    transaction.operations.push_back(
      {value ? state_operation::kind::store : state_operation::kind::erase, key,
       std::move(value).value_or("")});
  for (const auto& note : std::exchange(from.notes, {}))
    transaction.events += note;
  // A transaction needs an operation; this one expects and changes nothing.
  if (transaction.operations.empty())
    transaction.operations.push_back(
      {state_operation::kind::check, "history", {}});
  return transaction;
}

void write_commits(scheduler_ptr self) {
  auto& state = self->state;
  while (!state.in_flight && !state.frontend->has_abdicated()) {
    auto next = state.machine->commits().take();
    if (!next)
      return;
    if (next->writes.empty() && next->notes.empty()) {
      release(self, std::move(*next));
      continue;
    }
    auto transaction = take_writes(*next);
    state.in_flight = std::move(next);
    self
      ->request(transactions_of(state.driver), caf::infinite,
                std::move(transaction))
      .then(
        [self](uint64_t) {
          release(self, *std::exchange(self->state.in_flight, std::nullopt));
          write_commits(self);
        },
        [self](caf::error& reason) {
          self->quit(std::move(reason));
        });
  }
  if (state.frontend->has_abdicated())
    self->quit();
}

void flush(scheduler_ptr self) {
  auto& state = self->state;
  auto next = state.keep_alive_at;
  if (state.at == scheduler_state::phase::active) {
    auto now = update_time(self);
    auto wake_at = [&](std::optional<timestamp> at) {
      // Far deadlines would overflow the clock's nanoseconds.
      if (at && *at < now + 60'000)
        next = std::min(next, state.origin + milliseconds{*at});
      if (at && state.followed_clock)
        next = std::min(next, self->clock().now() + clock_check_interval);
    };
    if (state.companion)
      wake_at(state.companion->settle(*state.frontend, now));
    state.machine->settle();
    for (auto& call : state.machine->take_calls()) {
      if (call.has_update_framework())
        call.mutable_update_framework()->mutable_framework_info()->MergeFrom(
          state.info);
      self->send(state.driver, std::move(call));
    }
    write_commits(self);
    wake_at(state.machine->next_deadline());
  }
  if (state.timer.arm(next))
    self->scheduled_send(self, next, caf::tick_atom::value);
}

/// Sends the roles of the subscription, so it precedes the machine's own calls.
void announce_loaded(scheduler_ptr self) {
  auto& info = self->state.info;
  if (has_label(info, loading_label)) {
    auto& labels = *info.mutable_labels()->mutable_labels();
    labels.erase(std::ranges::find(labels, loading_label, &v1::Label::key));
    v1::scheduler::Call call;
    call.set_type(v1::scheduler::Call::UPDATE_FRAMEWORK);
    auto& update = *call.mutable_update_framework();
    *update.mutable_framework_info() = info;
    *update.mutable_suppressed_roles() = info.roles();
    self->send(self->state.driver, std::move(call));
  }
  // From here on, the machine chooses them.
  info.clear_roles();
}

void activate(scheduler_ptr self) {
  auto& state = self->state;
  state.at = scheduler_state::phase::active;
  update_time(self);
  state.machine->begin();
  announce_loaded(self);
  state.frontend->set_loaded();
  for (const auto& update : std::exchange(state.early_updates, {}))
    state.machine->handle(update);
  logfmt::info("scheduler active keys={} name={}", state.loaded_keys,
               state.info.name());
  if (auto owner = caf::actor_cast<host_actor>(state.owner))
    self->send(owner, caf::ok_atom::value, caf::actor_cast<caf::actor>(self));
  request_flush(self);
}

void load_state(scheduler_ptr self, std::string after);

void write_then_load(scheduler_ptr self,
                     const std::shared_ptr<std::deque<state_writes>>& steps) {
  if (steps->empty())
    return load_state(self, {});
  commit step;
  step.writes = std::move(steps->front());
  steps->pop_front();
  self
    ->request(transactions_of(self->state.driver), caf::infinite,
              take_writes(step))
    .then(
      [self, steps](uint64_t) {
        write_then_load(self, steps);
      },
      [self](caf::error& reason) {
        self->quit(std::move(reason));
      });
}

/// A journal's keys come first, so the machine has loaded nothing yet.
void load_journal(scheduler_ptr self, state_list& page) {
  auto& journal = self->state.journal;
  auto may_go_on = page.next.has_value();
  for (auto& stored : page.values)
    if (stored.key.starts_with(journal_prefix))
      journal[stored.key] = std::move(stored.value);
    else
      may_go_on = false;
  if (may_go_on)
    return load_state(self, page.next.value_or(""));
  logfmt::info("finishing a journal keys={}", journal.size());
  auto steps = finish_journal(std::exchange(journal, {}));
  if (!steps)
    return self->quit(std::move(steps.error()));
  write_then_load(
    self, std::make_shared<std::deque<state_writes>>(std::move(*steps)));
}

void load_state(scheduler_ptr self, std::string after) {
  self
    ->request(self->state.driver, caf::infinite,
              list_state{{}, std::move(after), 0, true, state_timeout})
    .then(
      [self](state_list& page) {
        if (!self->state.journal.empty()
            || (!page.values.empty()
                && page.values.front().key.starts_with(journal_prefix)))
          return load_journal(self, page);
        const auto& companion = self->state.companion;
        auto& machine = *self->state.machine;
        for (auto& stored : page.values) {
          auto value
            = machine.commits().load(stored.key, std::move(stored.value));
          if (!value || (companion && companion->record().load(stored.key)))
            continue;
          if (auto bad = machine.load(stored.key, *value))
            return self->quit(std::move(bad));
        }
        self->state.loaded_keys += page.values.size();
        if (page.next)
          load_state(self, std::move(*page.next));
        else
          activate(self);
      },
      [self](caf::error& reason) {
        self->quit(std::move(reason));
      });
}

/// Each leader may have other settings. The answer precedes those of later
/// requests, so the limits are known before the state is loaded.
void fetch_limits(scheduler_ptr self) {
  self
    ->request(self->state.driver, caf::infinite,
              fetch_state{std::string{state_limits_key}, state_timeout})
    .then(
      [self](const state_value& limits) {
        self->state.machine->commits().budget().set_masters_limits(
          limits.value);
      },
      [](const caf::error& reason) {
        // A master of the previous release refuses the key.
        logfmt::info("default state limits assumed reason={}", text_of(reason));
      });
}

void note_leader(scheduler_state& state, const v1::MasterInfo& leader) {
  // Its id is its epoch: GENERATION.TERM.
  state.leader_term
    = leading_number<uint64_t>(leader.id().substr(leader.id().find('.') + 1));
  // Releases up to 0.24 all have this version here.
  state.has_old_leader = leader.version().ends_with(" 0.1.0");
}

bool is_from_former_leader(const scheduler_state& state,
                           const http_request& request) {
  uint64_t term = 0;
  return read_decimal(field_value(request.headers, leader_term::header), term)
         && term < state.leader_term;
}

/// A leader of 0.24 does not tell which agents are as old as itself.
Event with_unknown_releases(Event event) {
  static_assert(this_release == 25, "every leader tells that: delete this");
  for (auto& offer : *event.mutable_offers()->mutable_offers())
    if (offer.has_features())
      (*offer.mutable_features()->mutable_missing())[sent_files::feature]
        = "the leading master is of 0.24; upgrade it";
  return event;
}

void handle_event(scheduler_ptr self, const Event& event) {
  auto& state = self->state;
  if (event.type() == Event::HEARTBEAT)
    return;
  update_time(self);
  if (state.companion)
    state.companion->handle(event);
  if (event.type() == Event::SUBSCRIBED) {
    note_leader(state, event.subscribed().master_info());
    fetch_limits(self);
    state.machine->subscribed(event.subscribed());
  }
  if (state.at == scheduler_state::phase::active) {
    state.machine->handle(event);
    return request_flush(self);
  }
  if (event.type() == Event::SUBSCRIBED
      && state.at == scheduler_state::phase::waiting) {
    state.at = scheduler_state::phase::loading;
    self->send(state.driver, calls::suppress());
    load_state(self, {});
  }
  // The others are few, and come only once.
  if (event.type() == Event::UPDATE
        ? state.early_updates.size() < early_updates_limit
        : !event.has_offers())
    state.early_updates.push_back(event);
  for (const auto& offer : event.offers().offers())
    self->send(state.driver, calls::decline(offer));
}

host_actor::behavior_type host_scheduler(scheduler_ptr self,
                                         framework_driver_actor driver,
                                         const host_options& options) {
  auto& state = self->state;
  // CAF's own handler leaves the text out of the reason.
  self->set_exception_handler([](std::exception_ptr& thrown) {
    return caf::make_error(caf::sec::runtime_error,
                           "exception: " + text_of_exception(thrown));
  });
  state.driver = std::move(driver);
  state.info = options.driver.info;
  state.origin = self->clock().now() - options.clock().time_since_epoch();
  auto made = options.make(options.seed);
  state.machine = std::move(made.machine);
  state.api = std::move(made.api);
  if (auto* client = dynamic_cast<background_client*>(state.machine.get()))
    client->set_waker([address = self->address()] {
      if (auto host = caf::actor_cast<host_actor>(address))
        caf::anon_send(host, caf::flush_atom::value);
    });
  state.owner = options.owner;
  if (options.follows_clock)
    state.followed_clock = options.clock;
  if (options.companion)
    state.companion = std::make_unique<companion_runner>(
      self, options, *state.machine, *state.api);
  state.frontend.emplace(options.node, *state.machine, state.served_api());
  request_flush(self);
  return {
    [self](const Event& event) {
      if (self->state.has_old_leader && event.has_offers())
        return handle_event(self, with_unknown_releases(event));
      handle_event(self, event);
    },
    [self](api_request& what) {
      if (is_from_former_leader(self->state, what.request))
        return what.reply->send(message_response(
          leader_term::outdated_status, "Another master leads by now"));
      update_time(self);
      self->state.frontend->handle(std::move(what.request), what.reply);
      request_flush(self);
    },
    [self](scheduler_role& role) {
      if (role.what == scheduler_role::kind::standby)
        logfmt::info("scheduler standing by active={}",
                     role.holder.webui_url());
      if (role.what != scheduler_role::kind::active)
        self->state.machine->disconnected();
      self->state.frontend->set_role(std::move(role));
    },
    [self](caf::ok_atom, const caf::actor& companion) {
      self->state.companion->started(caf::actor_cast<host_actor>(companion));
    },
    [self](caf::update_atom) {
      self->state.companion->changed();
    },
    [self](caf::tick_atom) {
      auto now = self->clock().now();
      self->state.timer.fired(now);
      if (now >= self->state.keep_alive_at) {
        self->state.keep_alive_at = now + keep_alive_interval;
        update_time(self);
        self->state.served_api().keep_streams_alive();
      }
      flush(self);
    },
    [self](caf::flush_atom) {
      self->state.flush_sent = false;
      flush(self);
    },
  };
}

} // namespace

driver_options host_driver_options(std::string key,
                                   const node_description& node) {
  constexpr double century_seconds = 100 * 365 * 86'400.0;
  driver_options options;
  options.key = std::move(key);
  options.info.set_name(node.name);
  if (auto address = parse_address(node.address))
    options.info.set_hostname(address->host);
  options.info.set_webui_url(node.url());
  options.info.set_failover_timeout(century_seconds);
  options.info.set_checkpoint(true);
  options.info.add_roles("*");
  options.info.add_capabilities()->set_type(
    v1::FrameworkInfo::Capability::MULTI_ROLE);
  options.explicit_acknowledgements = true;
  options.pipelined_updates = true;
  options.ends_at_restore = true;
  options.on_role
    = [](const scheduler_actor& scheduler, const scheduler_role& role) {
        caf::anon_send(caf::actor_cast<host_actor>(scheduler), role);
      };
  return options;
}

host_actor spawn_host(caf::actor_system& system,
                      const framework_driver_actor& driver,
                      host_options options) {
  return system.spawn(host_scheduler, driver, std::move(options));
}

} // namespace agora::kit
