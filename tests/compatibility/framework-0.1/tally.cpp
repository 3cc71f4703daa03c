// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Written against release 0.1; it must build and run unchanged. It runs a
// command, then a task on its own executor, and keeps a tally in its state.
//
//   tally --master HOST:PORT   on a real cluster
//   tally simulate             in a simulated one, without the executor
//   tally execute              the executor
#include "actors/executor/executor_program.hpp"
#include "actors/interfaces.hpp"
#include "actors/scheduler/framework_program.hpp"
#include "actors/scheduler/framework_state.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "actors/testing/test_cluster.hpp"
#include "runtime/base/result.hpp"

#include <caf/all.hpp>

#include <cstdio>
#include <filesystem>

using namespace agora;
using namespace std::chrono_literals;

namespace {

struct tally_state {
  /// Empty: no task for the executor.
  std::string executor;
  framework_driver_actor driver;
  int launched = 0;
  int finished = 0;
};

using tally_self = scheduler_actor::stateful_pointer<tally_state>;

void on_offer(tally_self self, const v1::Offer& offer) {
  auto& state = self->state;
  if (state.launched > state.finished || calls::amount_of(offer, "cpus") < 1) {
    self->send(state.driver, calls::decline(offer, 1s));
    return;
  }
  auto id = "task-" + std::to_string(++state.launched);
  auto task = calls::shell_task(offer, id, "test -d $MESOS_SANDBOX", 0.1, 32);
  if (state.launched == 2) {
    task.clear_command();
    auto& executor = *task.mutable_executor();
    executor.mutable_executor_id()->set_value("tally");
    executor.mutable_command()->set_value(state.executor + " execute");
    *executor.add_resources() = calls::scalar("cpus", 0.1);
  }
  self->send(state.driver, calls::accept(offer, {task}));
}

void finish(tally_self self) {
  self->request(self->state.driver, caf::infinite, fetch_state{"tally"})
    .then([self](const state_value& found) {
      std::printf("tally %s\n", found.value.c_str());
      self->send(self->state.driver, calls::teardown());
      self->quit();
    });
}

void on_update(tally_self self, const v1::TaskStatus& news) {
  auto& state = self->state;
  self->send(state.driver, calls::acknowledge(news));
  if (!calls::is_terminal(news.state()))
    return;
  if (news.state() != v1::TASK_FINISHED)
    return self->quit(fail(errc::launch_failed, news.message()));
  self
    ->request(state.driver, caf::infinite,
              store_state{"tally", std::to_string(++state.finished), {}})
    .then([](uint64_t) {});
  if (state.finished == 2 || state.executor.empty()) {
    ++state.launched;
    finish(self);
  } else {
    self->send(state.driver, calls::revive());
  }
}

scheduler_actor::behavior_type
tally(tally_self self, framework_driver_actor driver, std::string executor) {
  self->state.driver = std::move(driver);
  self->state.executor = std::move(executor);
  return {[self](const v1::scheduler::Event& event) {
    if (event.type() == v1::scheduler::Event::SUBSCRIBED)
      self->send(self->state.driver, calls::reconcile());
    for (const auto& offer : event.offers().offers())
      on_offer(self, offer);
    if (event.type() == v1::scheduler::Event::UPDATE)
      on_update(self, event.update().status());
  }};
}

executor_actor::behavior_type execute(executor_actor::pointer self,
                                      const executor_driver_actor& driver) {
  return {[self, driver](const v1::executor::Event& event) {
    if (event.type() == v1::executor::Event::SHUTDOWN)
      self->quit();
    if (event.type() != v1::executor::Event::LAUNCH)
      return;
    v1::executor::Call call;
    call.set_type(v1::executor::Call::UPDATE);
    auto& news = *call.mutable_update()->mutable_status();
    *news.mutable_task_id() = event.launch().task().task_id();
    news.set_state(v1::TASK_FINISHED);
    self->send(driver, std::move(call));
  }};
}

int simulate(const driver_options& driver) {
  simulation::test_cluster_options options;
  options.agents = {"cpus:2;mem:512"};
  options.seed = 1;
  options.settings.network.latency_most = 5ms;
  simulation::test_cluster cluster{options};
  cluster.script([](const simulation::launched_task& task) {
    return simulation::task_behavior::ends_after(
      1min, task.process.command.empty() ? 1 : 0);
  });
  auto mine = cluster.add_framework(
    driver, [](caf::actor_system& system, const framework_driver_actor& to) {
      return system.spawn(tally, to, std::string{});
    });
  cluster.run_for(10s);
  cluster.crash_agent(0);
  cluster.crash_master();
  cluster.start_master();
  cluster.start_agent(0);
  auto finished = cluster.run_until(
    [&] {
      return cluster.framework_end(mine).has_value();
    },
    10min);
  return finished && cluster.count_tasks(v1::TASK_FINISHED) == 1 ? 0 : 1;
}

} // namespace

int main(int argc, char** argv) {
  const std::string mode = argc > 1 ? argv[1] : "";
  if (mode == "execute")
    return run_executor(
      [](caf::actor_system& system, const executor_driver_actor& driver) {
        return executor_actor{system.spawn(execute, driver)};
      });
  framework_options options;
  options.driver.info.set_name("tally");
  options.driver.explicit_acknowledgements = true;
  options.on_interrupt = interrupt_policy::leave;
  if (mode == "simulate")
    return simulate(options.driver);
  if (auto failed = keep_framework_id(options, "tally-id")) {
    std::fprintf(stderr, "%s\n", describe(failed).c_str());
    return 1;
  }
  auto program = std::filesystem::canonical("/proc/self/exe").string();
  return framework_main(
    argc, argv, "Counts its finished tasks.", options,
    [&](caf::actor_system& system, const framework_driver_actor& driver) {
      return system.spawn(tally, driver, program);
    });
}
