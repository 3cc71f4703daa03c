// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What one change costs an agent whose tasks may reach every service: from the
// leader's update until the kernel has the rules. It needs root.
#include "runtime/network/network_programs.hpp"
#include "tests/support/network_updates.hpp"

#include <benchmark/benchmark.h>
#include <sys/resource.h>

#include <sched.h>

namespace agora::network {

namespace {

constexpr uint32_t agents = 500;

identity app_named(uint32_t app) {
  return {"", "/shop/app-" + std::to_string(app)};
}

/// Every second app has a policy.
void add_app(Update& update, uint32_t app, uint32_t instances) {
  std::vector<ipv4> ready;
  for (auto i = app * 10; i < app * 10 + instances; ++i)
    ready.push_back(task_address(i % agents, i / agents));
  auto& service = add_service(update, app_named(app), 10 + app, ready);
  if (app % 2 == 0)
    service.mutable_record()->mutable_policy()->add_allow(
      app_named(app % 100).name);
}

/// Of this process and nft.
double cpu_ms() {
  double sum = 0;
  for (auto who : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
    rusage used{};
    ::getrusage(who, &used);
    for (auto time : {used.ru_utime, used.ru_stime})
      sum += static_cast<double>(time.tv_sec * 1'000'000 + time.tv_usec) / 1000;
  }
  return sum;
}

void one_change(benchmark::State& state, uint32_t apps) {
  auto has_kernel = ::unshare(CLONE_NEWNET) == 0;
  state.SetLabel(has_kernel ? "" : "not root, so without nft");
  network_machine machine;
  auto apply = [&](const Update& update) {
    machine.receive(update);
    machine.set_facts(own_facts(), {});
    auto plan = machine.plan();
    if (auto err
        = has_kernel ? run_command("nft -f -", plan.rules.script) : status{})
      state.SkipWithError(text_of(err).c_str());
    machine.applied(plan, "");
    machine.take_report({});
  };
  auto all = empty_snapshot(agents);
  for (uint32_t app = 0; app < apps; ++app)
    add_app(all, app, 10);
  for (uint32_t task = 0; task < 100; ++task)
    machine.add_member(own_member(app_named(task), task));
  auto start = cpu_ms();
  apply(all);
  state.counters["load_cpu_ms"] = cpu_ms() - start;
  start = cpu_ms();
  for (uint32_t i = 0; state.KeepRunning(); ++i) {
    Update change;
    add_app(change, i / 2 % apps, 9 + i % 2);
    apply(change);
  }
  state.counters["cpu_ms"]
    = {cpu_ms() - start, benchmark::Counter::kAvgIterations};
}

BENCHMARK_CAPTURE(one_change, apps_100, 100)
  ->Iterations(20)
  ->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(one_change, full_apps_5000, 5000)
  ->Iterations(200)
  ->Unit(benchmark::kMillisecond);

} // namespace

} // namespace agora::network
