// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/scheduler_keeper.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/node/node_program.hpp"

#include <caf/actor_system.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <random>

namespace agora::kit {

namespace {

struct keeper_state {
  static inline const char* name = "scheduler keeper";

  /// Whether a new scheduler would fail in the same way.
  bool is_fatal(const status& reason) const {
    return code_of(reason) == errc::version_mismatch
           || code_of(reason) == errc::store_corrupt
           || (code_of(reason) == errc::conflict && !had_role);
  }

  node_control* control = nullptr;
  framework_options framework;
  host_options options;
  framework_driver_actor driver;
  host_actor scheduler;
  /// The master has accepted this process before, so its settings are right.
  bool had_role = false;
  bool is_stopping = false;
};

using keeper_self = scheduler_keeper_actor::stateful_pointer<keeper_state>;

void start_driver(keeper_self self) {
  auto& state = self->state;
  const scheduler_keeper_actor keeper{self};
  auto framework = state.framework;
  framework.driver.on_role
    = [keeper, tell = framework.driver.on_role](const scheduler_actor& to,
                                                const scheduler_role& role) {
        if (role.what != scheduler_role::kind::disconnected)
          caf::anon_send(keeper, caf::ok_atom::value);
        tell(to, role);
      };
  std::random_device entropy;
  state.options.seed = uint64_t{entropy()} << 32 | entropy();
  state.driver = spawn_framework(
    self->system(), std::move(framework),
    [keeper, options = state.options](caf::actor_system& system,
                                      const framework_driver_actor& driver) {
      auto spawned = spawn_host(system, driver, options);
      caf::anon_send(keeper, spawned);
      return scheduler_actor{spawned};
    });
  self->monitor(state.driver);
}

void driver_ended(keeper_self self, const status& reason) {
  constexpr std::chrono::milliseconds restart_pause{500};
  auto& state = self->state;
  state.driver = nullptr;
  state.scheduler = nullptr;
  if (state.is_stopping)
    return self->quit();
  // Under a parent, a new process takes its place.
  if (state.framework.driver.managed && !reason)
    return state.control->stop(0);
  if (state.framework.driver.managed || state.is_fatal(reason))
    return state.control->fail_node(reason);
  logfmt::warn("scheduler ended, starting a new one reason=\"{}\"",
               reason ? describe(reason) : "it has abdicated");
  self->delayed_send(self, restart_pause, caf::tick_atom::value);
}

scheduler_keeper_actor::behavior_type
scheduler_keeper(keeper_self self, node_control* control,
                 framework_options framework, host_options options) {
  self->state.control = control;
  self->state.framework = std::move(framework);
  self->state.options = std::move(options);
  self->set_down_handler([self](const caf::down_msg& down) {
    driver_ended(self, down.reason);
  });
  self->set_exit_handler([self](const caf::exit_msg& exit) {
    self->state.is_stopping = true;
    if (self->state.driver)
      self->send_exit(self->state.driver, exit.reason);
    else
      self->quit();
  });
  start_driver(self);
  return {
    [self](api_request& request) {
      if (self->state.scheduler)
        caf::anon_send(self->state.scheduler, std::move(request));
    },
    [self](host_actor& scheduler) {
      self->state.scheduler = std::move(scheduler);
    },
    [self](caf::ok_atom) {
      self->state.had_role = true;
    },
    [self](caf::tick_atom) {
      start_driver(self);
    },
  };
}

} // namespace

scheduler_keeper_actor spawn_scheduler_keeper(caf::actor_system& system,
                                              node_control& control,
                                              framework_options framework,
                                              host_options options) {
  return system.spawn(scheduler_keeper, &control, std::move(framework),
                      std::move(options));
}

void stop_scheduler_keeper(const scheduler_keeper_actor& keeper) {
  const caf::scoped_actor self{keeper.home_system(), true};
  self->send_exit(keeper, caf::exit_reason::user_shutdown);
  self->wait_for(keeper);
}

} // namespace agora::kit
