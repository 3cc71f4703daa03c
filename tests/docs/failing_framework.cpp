// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// A framework for executors_test.py:
//
//     failing_framework scheduler HOW COMMAND
//     failing_framework executor HOW
//
// HOW says what the actor does: see misbehave(). The scheduler starts COMMAND
// as its executor, and prints what it hears of it.
#include "actors/executor/executor_program.hpp"
#include "actors/scheduler/framework_program.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <caf/all.hpp>

#include <iostream>
#include <stdexcept>
#include <string>

namespace {

using namespace agora;

constexpr size_t largest_message = 1'048'576;

void misbehave(caf::scheduled_actor* self, const std::string& how) {
  if (how == "throws" || how == "throws-at-start")
    throw std::runtime_error{"the ledger is torn"};
  if (how == "fails")
    self->quit(fail(errc::io_failed, "the ledger is torn"));
  if (how == "quits")
    self->quit();
}

/// Sends `call` in both ways, and prints the answer to the request.
template <class Self, class Driver, class Call, class Then>
void send_too_much(Self self, const Driver& driver, const Call& call,
                   const Then& then) {
  self->send(driver, call);
  self->request(driver, caf::infinite, call)
    .then(then, [then](const caf::error& why) {
      std::cerr << "answer: " << describe(why) << '\n';
      then();
    });
}

executor_actor::behavior_type executor(executor_actor::pointer self,
                                       const executor_driver_actor& driver,
                                       const std::string& how) {
  if (how == "throws-at-start")
    misbehave(self, how);
  return {[=](const v1::executor::Event& event) {
    if (event.has_launch())
      misbehave(self, how);
    if (event.type() == v1::executor::Event::SHUTDOWN)
      self->quit();
    if (!event.has_message())
      return;
    v1::executor::Call echo;
    echo.set_type(v1::executor::Call::MESSAGE);
    echo.mutable_message()->set_data(event.message().data());
    auto larger = echo;
    larger.mutable_message()->mutable_data()->push_back('x');
    send_too_much(self, driver, larger, [=] {
      self->send(driver, echo);
    });
  }};
}

void launch(scheduler_actor::pointer self, const framework_driver_actor& driver,
            const v1::Offer& offer, const std::string& command) {
  auto task = calls::shell_task(offer, "task", command, 0.1, 32);
  auto& info = *task.mutable_executor();
  info.mutable_executor_id()->set_value("executor");
  *info.mutable_command() = task.command();
  *info.add_resources() = calls::scalar("cpus", 0.5);
  *info.add_resources() = calls::scalar("mem", 256);
  task.clear_command();
  self->send(driver, calls::accept(offer, {task}));
  auto message = [&](size_t bytes) {
    return calls::message(offer.agent_id(), info.executor_id(),
                          std::string(bytes, 'x'));
  };
  send_too_much(self, driver, message(largest_message + 1),
                [=, largest = message(largest_message)] {
                  self->send(driver, largest);
                });
}

scheduler_actor::behavior_type scheduler(scheduler_actor::pointer self,
                                         const framework_driver_actor& driver,
                                         const std::string& how,
                                         const std::string& command) {
  if (how == "throws-at-start")
    misbehave(self, how);
  return {[=, has_launched = false](const v1::scheduler::Event& event) mutable {
    misbehave(self, how);
    for (const auto& offer : event.offers().offers())
      if (!std::exchange(has_launched, true))
        launch(self, driver, offer, command);
    if (event.has_failure())
      std::cout << "wait status " << event.failure().status() << '\n';
    else if (event.has_message())
      std::cout << "echo of " << event.message().data().size() << '\n';
    else
      return;
    self->send(driver, calls::teardown());
    self->quit();
  }};
}

} // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words{argv + 1, argv + argc};
  if (words.at(0) == "executor")
    return run_executor([&](auto& system, const executor_driver_actor& driver) {
      // As the manual advises for an executor that blocks.
      return system.template spawn<caf::detached>(executor, driver,
                                                  words.at(1));
    });
  framework_options options;
  options.driver.info.set_name("failing");
  return framework_main(
    1, argv, "Fails.", options,
    [&](caf::actor_system& system, const framework_driver_actor& driver) {
      return system.spawn(scheduler, driver, words.at(1), words.at(2));
    });
}
