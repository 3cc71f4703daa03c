// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// probe-client URL write|read|check ACTORS IN_FLIGHT CALLS
//
// Calls counters through typed handles. It prints the calls a second and their
// median time in microseconds, or with `check` what each kind of handler gives.
#include "actors/durable/client.hpp"
#include "tests/durable_actors/probes.hpp"

#include <caf/scoped_actor.hpp>

#include <iostream>

namespace {

using clock_type = std::chrono::steady_clock;
using namespace std::chrono_literals;

using counter_handle
  = decltype(std::declval<durable::client>().get(probes::counters(), ""));

struct load {
  std::vector<counter_handle> counters;
  bool writes = true;
  size_t left = 0;
  std::vector<clock_type::duration> times = {};
  agora::status failure = {};
};

void call_next(caf::event_based_actor* self, load& run) {
  if (run.left == 0)
    return;
  auto done = [self, &run, began = clock_type::now()](const probes::Count&) {
    run.times.push_back(clock_type::now() - began);
    call_next(self, run);
  };
  auto failed = [&run](const caf::error& why) {
    run.failure = why;
  };
  const auto& counter = run.counters[--run.left % run.counters.size()];
  probes::Increment increment;
  increment.set_padding(250);
  if (run.writes)
    self->request(counter, caf::infinite, increment).then(done, failed);
  else
    self->request(counter, caf::infinite, probes::Read{}).then(done, failed);
}

void run_load(caf::actor_system& system, load& run, int in_flight) {
  caf::scoped_actor {
    system
    } -> wait_for(system.spawn([&](caf::event_based_actor* self) {
      for (int i = 0; i < in_flight; ++i)
        call_next(self, run);
    }));
}

void check_handles(caf::actor_system& system, const durable::client& service) {
  caf::scoped_actor self{system};
  auto print_error = [](const caf::error& why) {
    std::cout << agora::describe(why) << '\n';
  };
  auto account = service.get(accounts(), "typed");
  for (auto amount : {9, -1})
    self->request(account, 60s, deposit_of(amount))
      .receive(
        [](const Account& state) {
          std::cout << state.balance() << '\n';
        },
        print_error);
  self->request(service.get(probes::counters(), "typed"), 60s, probes::Clear{})
    .receive(
      [] {
        std::cout << "cleared\n";
      },
      print_error);
}

} // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words{argv + 1, argv + argc};
  durable::client_config config;
  caf::actor_system system{config};
  auto service = durable::client::connect(system, words.at(0));
  if (!service) {
    std::cerr << agora::describe(service.error()) << '\n';
    return 2;
  }
  if (words.at(1) == "check") {
    check_handles(system, *service);
    return 0;
  }
  load run{{}, words[1] == "write", 1};
  for (int key = 0; key < std::stoi(words.at(2)); ++key)
    run.counters.push_back(
      service->get(probes::counters(), "load-" + std::to_string(key)));
  // The first call waits for the sessions.
  run_load(system, run, 1);
  run.left = std::stoul(words.at(4));
  auto began = clock_type::now();
  run_load(system, run, std::stoi(words.at(3)));
  const std::chrono::duration<double> time = clock_type::now() - began;
  if (run.failure) {
    std::cerr << agora::describe(run.failure) << '\n';
    return 1;
  }
  std::ranges::sort(run.times);
  std::cout << static_cast<double>(run.times.size() - 1) / time.count() << ' '
            << run.times[run.times.size() / 2] / 1us << ' '
            << run.times.back() / 1us << '\n';
}
