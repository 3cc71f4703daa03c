// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/service_actor.hpp"

#include "actors/frameworks/service/api/api_frontend.hpp"
#include "actors/frameworks/service/framework_key.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/base/wakeup_timer.hpp"
#include "runtime/base/words.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <spdlog/spdlog.h>

namespace agora::service {

namespace {

using std::chrono::milliseconds;
using steady_time = std::chrono::steady_clock::time_point;
using v1::scheduler::Event;

/// The driver repeats a request at every new leader, so only an outage of the
/// masters this long ends the scheduler.
constexpr std::chrono::hours state_timeout{24};
/// Further updates that arrive while the state loads come again later.
constexpr size_t early_updates_limit = 100'000;

struct scheduler_state {
  static inline const char* name = "service-scheduler";

  /// The actor's time at the Unix epoch.
  steady_time origin;
  framework_driver_actor driver;
  /// As it subscribes, without roles.
  v1::FrameworkInfo info;
  /// As this process was told.
  std::string masters;
  std::optional<api_frontend> api;
  std::optional<service_machine> machine;
  enum class phase : uint8_t { waiting, loading, active } at = phase::waiting;
  std::vector<Event> early_updates;
  std::optional<commit> in_flight;
  bool flush_sent = false;
  wakeup_timer timer;
  steady_time keep_alive_at;
};

using scheduler_ptr = service_actor::stateful_pointer<scheduler_state>;

/// The machine at the present time; null until it is loaded.
service_machine* active_machine(scheduler_ptr self) {
  auto& state = self->state;
  state.machine->context.now
    = std::chrono::floor<milliseconds>(self->clock().now() - state.origin)
        .count();
  return state.at == scheduler_state::phase::active ? &*state.machine : nullptr;
}

void request_flush(scheduler_ptr self) {
  if (!std::exchange(self->state.flush_sent, true))
    self->send(self, caf::flush_atom::value);
}

void release(scheduler_ptr self, commit done) {
  auto& state = self->state;
  for (auto& call : done.calls)
    self->send(state.driver, std::move(call));
  state.api->publish(std::move(done.events),
                     state.machine->context.table.callbacks);
  for (const auto& reply : done.replies)
    reply();
}

transact_state take_writes(commit& from) {
  transact_state transaction{{}, state_timeout};
  for (auto& [key, value] : std::exchange(from.writes, {}))
    transaction.operations.push_back(
      {value ? state_operation::kind::store : state_operation::kind::erase, key,
       std::move(value).value_or("")});
  return transaction;
}

void write_commits(scheduler_ptr self) {
  auto& state = self->state;
  while (!state.in_flight && !state.api->has_abdicated()) {
    auto next = state.machine->context.commits.take();
    if (!next)
      return;
    if (next->writes.empty()) {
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
  if (state.api->has_abdicated())
    self->quit();
}

void flush(scheduler_ptr self) {
  auto& state = self->state;
  auto next = state.keep_alive_at;
  if (auto* machine = active_machine(self)) {
    machine->settle();
    for (auto& call : machine->launches.take_calls()) {
      if (call.has_update_framework())
        call.mutable_update_framework()->mutable_framework_info()->MergeFrom(
          state.info);
      self->send(state.driver, std::move(call));
    }
    write_commits(self);
    // Far deadlines would overflow the clock's nanoseconds.
    if (auto at = machine->next_deadline();
        at && *at < machine->context.now + 60'000)
      next = std::min(next, state.origin + milliseconds{*at});
  }
  if (state.timer.arm(next))
    self->scheduled_send(self, next, caf::tick_atom::value);
}

void activate(scheduler_ptr self) {
  auto& state = self->state;
  state.at = scheduler_state::phase::active;
  auto& machine = *active_machine(self);
  machine.begin();
  for (const auto& update : std::exchange(state.early_updates, {}))
    machine.handle(update);
  spdlog::info("scheduler active services={} deployments={}",
               machine.context.table.services.size(),
               machine.context.table.deployments.size());
  request_flush(self);
}

void load_state(scheduler_ptr self, std::string after) {
  self
    ->request(self->state.driver, caf::infinite,
              list_state{{}, std::move(after), 0, true, state_timeout})
    .then(
      [self](state_list& page) {
        for (const auto& stored : page.values)
          if (auto bad = self->state.machine->context.table.load(stored.key,
                                                                 stored.value))
            return self->quit(std::move(bad));
        if (page.next)
          load_state(self, std::move(*page.next));
        else
          activate(self);
      },
      [self](caf::error& reason) {
        self->quit(std::move(reason));
      });
}

void note_subscription(scheduler_state& state, const Event::Subscribed& what) {
  auto& context = state.machine->context;
  const auto& master = what.master_info();
  context.framework_id = what.framework_id().value();
  state.machine->orphans.subscribed(what.generation());
  context.home_region = master.domain().fault_domain().region().name();
  // The masters that this process was told of may all have been replaced.
  auto leader = to_string(
    node_address{master.hostname(), static_cast<uint16_t>(master.port())});
  auto all = split_words(state.masters, ",");
  if (std::ranges::count(all, leader) == 0 && master.port() != 0)
    all.push_back(leader);
  context.masters = join_words(all, ",");
}

void handle_event(scheduler_ptr self, const Event& event) {
  auto& state = self->state;
  if (event.type() == Event::HEARTBEAT)
    return;
  if (event.type() == Event::SUBSCRIBED)
    note_subscription(state, event.subscribed());
  if (auto* machine = active_machine(self)) {
    if (event.type() == Event::SUBSCRIBED)
      machine->subscribed();
    machine->handle(event);
    return request_flush(self);
  }
  if (event.type() == Event::SUBSCRIBED
      && state.at == scheduler_state::phase::waiting) {
    state.at = scheduler_state::phase::loading;
    state.api->set_framework_id(event.subscribed().framework_id().value());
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

service_actor::behavior_type service_scheduler(scheduler_ptr self,
                                               framework_driver_actor driver,
                                               const service_options& options) {
  auto& state = self->state;
  state.driver = std::move(driver);
  state.info = service_driver_options(options.node).info;
  state.info.clear_roles();
  state.origin = self->clock().now() - options.clock().time_since_epoch();
  auto scope = options.scope;
  scope.name = options.node.name;
  state.masters = options.node.masters;
  state.machine.emplace(options.seed, std::move(scope));
  state.machine->context.drain_timeout = options.drain_timeout.count();
  state.api.emplace(options.node,
                    state.machine->context.new_uuid().substr(0, 8));
  request_flush(self);
  return {
    [self](const Event& event) {
      handle_event(self, event);
    },
    [self](api_request& what) {
      self->state.api->handle(std::move(what.request), what.reply,
                              active_machine(self));
      request_flush(self);
    },
    [self](scheduler_role& role) {
      if (role.what == scheduler_role::kind::standby)
        spdlog::info("scheduler standing by active={}",
                     role.holder.webui_url());
      if (role.what != scheduler_role::kind::active) {
        self->state.machine->frameworks.disconnected();
        self->state.machine->balancers.suspend();
      }
      self->state.api->set_role(std::move(role));
    },
    [self](caf::tick_atom) {
      auto now = self->clock().now();
      self->state.timer.fired(now);
      if (now >= self->state.keep_alive_at) {
        self->state.keep_alive_at = now + api_frontend::keep_alive_interval;
        self->state.api->keep_streams_alive(active_machine(self));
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

driver_options service_driver_options(const node_description& node) {
  constexpr double century_seconds = 100 * 365 * 86'400.0;
  using capability = v1::FrameworkInfo::Capability;
  driver_options options;
  options.key = std::string{framework_key_prefix} + node.name;
  options.info.set_name(node.name);
  options.info.set_webui_url(node.url());
  options.info.set_failover_timeout(century_seconds);
  options.info.set_checkpoint(true);
  options.info.add_roles("*");
  options.info.mutable_labels()->add_labels()->set_key(
    std::string{own_catalog_label});
  for (auto type :
       {capability::PARTITION_AWARE, capability::TASK_KILLING_STATE,
        capability::GPU_RESOURCES, capability::MULTI_ROLE,
        capability::RESERVATION_REFINEMENT, capability::SHARED_RESOURCES,
        capability::REGION_AWARE, capability::DRAIN_AWARE, capability::ISOLATED,
        capability::PORT_HISTORY, capability::LAUNCH_PROGRESS})
    options.info.add_capabilities()->set_type(type);
  options.explicit_acknowledgements = true;
  options.ends_at_restore = true;
  options.on_role
    = [](const scheduler_actor& scheduler, const scheduler_role& role) {
        caf::anon_send(caf::actor_cast<service_actor>(scheduler), role);
      };
  return options;
}

service_actor spawn_service_scheduler(caf::actor_system& system,
                                      const framework_driver_actor& driver,
                                      service_options options) {
  return system.spawn(service_scheduler, driver, std::move(options));
}

} // namespace agora::service
