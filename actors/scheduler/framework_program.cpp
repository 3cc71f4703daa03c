// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/framework_program.hpp"

#include "actors/scheduler/managed_scheduler.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "actors/session/connector_actor.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/messaging/tcp_link_actor.hpp"
#include "runtime/node/node_program.hpp"

#include <caf/actor_system.hpp>

#include <cstdio>
#include <memory>
#include <mutex>
#include <pwd.h>
#include <unistd.h>
#include <utility>

namespace agora {

namespace {

/// A framework's process is small: its scheduler, its driver, few sessions. But
/// two threads may wait for whoever reads the output of a task, and a third for
/// who reads what the scheduler says.
constexpr uint32_t framework_threads = 4;

connect_function connect_to(std::vector<node_address> masters,
                            const credentials_ptr& credentials) {
  return [masters = std::move(masters), credentials](
           caf::actor_system& system, const framework_driver_actor& driver,
           std::vector<node_address> named) {
    connector_options options;
    options.addresses = named.empty() ? masters : std::move(named);
    options.session.kind = session::SCHEDULER;
    // Backpressure stops new events only. Each of those that the scheduler has
    // already may cause one call of the largest size.
    const driver_limits limits;
    options.session.limits.queue_bytes
      += limits.handed_events * limits.call_bytes;
    options.backoff = backoff_of_few;
    options.introduction.set_protocol_version(session_protocol_version);
    options.introduction.set_kind(session::SCHEDULER);
    options.introduction.set_software(own_software_or("agora framework"));
    auto link
      = spawn_tcp_link(system, driver.address(), {.credentials = credentials});
    return spawn_connectors<session::MasterToScheduler>(system, driver, options,
                                                        link);
  };
}

/// The actors of a running framework, and what signals mean to them.
class running_framework {
public:
  running_framework(interrupt_policy policy,
                    std::function<void(const scheduler_actor&, int)> first)
    : policy_(policy), first_interrupt_(std::move(first)) {
    // nop
  }

  void driver_is(framework_driver_actor driver) {
    std::lock_guard guard{mutex_};
    driver_ = std::move(driver);
  }

  void scheduler_is(scheduler_actor scheduler) {
    std::lock_guard guard{mutex_};
    scheduler_ = std::move(scheduler);
  }

  /// @returns false if the process shall end at once.
  bool interrupt(int signal) {
    std::lock_guard guard{mutex_};
    if (scheduler_ && first_interrupt_) {
      std::exchange(first_interrupt_, nullptr)(scheduler_, signal);
      return true;
    }
    if (std::exchange(followed_, signal) != 0)
      return false;
    if (policy_ == interrupt_policy::teardown)
      caf::anon_send(driver_, calls::teardown());
    else
      caf::anon_send_exit(driver_, caf::exit_reason::user_shutdown);
    return true;
  }

  void end() {
    std::lock_guard guard{mutex_};
    caf::anon_send_exit(driver_, caf::exit_reason::user_shutdown);
  }

  /// The signal after which the policy was followed, or 0.
  int followed() const {
    std::lock_guard guard{mutex_};
    return followed_;
  }

private:
  mutable std::mutex mutex_;
  interrupt_policy policy_;
  std::function<void(const scheduler_actor&, int)> first_interrupt_;
  framework_driver_actor driver_;
  scheduler_actor scheduler_;
  int followed_ = 0;
};

/// Prints why a framework ended, if that was an error, and makes it an exit
/// code.
int exit_code_for(const status& reason, int signal) {
  auto in_order = !reason || reason == caf::exit_reason::normal
                  || reason == caf::exit_reason::user_shutdown;
  if (!in_order) {
    std::fprintf(stderr, "error: %s\n", printable(describe(reason)).c_str());
    if (code_of(reason) == errc::unreachable)
      std::fputs("Is a cluster running there? `agorad local` starts one here; "
                 "--master or AGORA_MASTER names another.\n",
                 stderr);
    return exit_failed;
  }
  return signal == 0 ? 0 : exit_after_signal + signal;
}

} // namespace

void add_framework_options(command& cmd, framework_options& options) {
  cmd.option("--master", options.masters,
             "masters of the cluster, HOST:PORT[,HOST:PORT...]");
  cmd.choice("--log-level", options.log.level,
             {"error", "warn", "info", "debug"},
             "the least important lines to log");
  cmd.option("--log-file", options.log.file,
             "file to append the log to, instead of standard error");
}

status read_managed_environment(framework_options& options) {
  auto given = agora_environment();
  if (!given.contains(managed_id_variable))
    return {};
  for (const auto* name : {managed_id_variable, managed_role_variable,
                           managed_masters_variable, "AGORA_TASK_ID"})
    if (given[name].empty())
      return fail(errc::invalid_config,
                  std::string{"a managed scheduler needs "} + name);
  auto masters = setting_codec<std::vector<node_address>>::parse(
    given[managed_masters_variable]);
  if (!masters)
    return fail(errc::invalid_config,
                managed_masters_variable + (": " + text_of(masters.error())));
  options.masters = std::move(*masters);
  options.driver.managed
    = {framework_id{given[managed_id_variable]}, given[managed_role_variable],
       given["AGORA_TASK_ID"], given[managed_path_variable]};
  options.on_interrupt = interrupt_policy::leave;
  options.first_interrupt = nullptr;
  return {};
}

framework_driver_actor spawn_framework(caf::actor_system& system,
                                       framework_options options,
                                       scheduler_factory scheduler) {
  // On a secure cluster, the role's policy names the default user.
  if (options.driver.info.user().empty())
    options.driver.info.set_user(
      options.credentials || uses_tls() ? "" : current_user());
  return system.spawn(framework_driver, std::move(options.driver),
                      std::move(scheduler),
                      connect_to(options.masters, options.credentials));
}

int run_framework(framework_options options, scheduler_factory scheduler) {
  if (auto bad = read_managed_environment(options))
    return exit_code_for(bad, 0);
  options.driver.reports_runtime = true;
  node_settings settings;
  settings.program = options.driver.info.name();
  settings.log = options.log;
  settings.worker_threads = framework_threads;
  return run_node(
    settings,
    [&](caf::actor_system& system,
        node_control& control) -> result<running_node> {
      auto running = std::make_shared<running_framework>(
        options.driver.key.empty() ? options.on_interrupt
                                   : interrupt_policy::leave,
        options.first_interrupt);
      auto weak = std::weak_ptr{running};
      // Called by the driver when it starts, on a thread of CAF's.
      auto factory = [weak, scheduler](caf::actor_system& where,
                                       const framework_driver_actor& driver) {
        auto spawned = scheduler(where, driver);
        if (auto held = weak.lock())
          held->scheduler_is(spawned);
        return spawned;
      };
      auto driver = spawn_framework(system, options, factory);
      running->driver_is(driver);
      driver->attach_functor([weak, &control](const caf::error& why) {
        auto held = weak.lock();
        control.stop(exit_code_for(why, held ? held->followed() : 0));
      });
      running_node node;
      node.on_signal = [running](int signal) {
        return running->interrupt(signal);
      };
      node.shut_down = [running] {
        running->end();
      };
      return node;
    });
}

int framework_main(int argc, char** argv, const std::string& help,
                   framework_options options, scheduler_factory scheduler) {
  command_line line{options.driver.info.name(), help};
  add_framework_options(line, options);
  line.on_run([&] {
    return run_framework(options, scheduler);
  });
  return line.run(argc, argv);
}

std::string current_user() {
  constexpr size_t entry_bytes = 4096;
  passwd entry{};
  passwd* found = nullptr;
  char buffer[entry_bytes];
  if (getpwuid_r(geteuid(), &entry, buffer, sizeof buffer, &found) == 0
      && found != nullptr)
    return found->pw_name;
  return std::to_string(geteuid());
}

} // namespace agora
