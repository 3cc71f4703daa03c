// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {

/// /web has instances of one cpu, which share `load` evenly once they have
/// burnt cpu for `burn_seconds`.
class AutoscaleTest : public ServiceTest {
protected:
  AutoscaleTest() {
    agents_list_ports = false;
    meet_new_master();
    deploy("v1");
    run(40);
  }

  void meet_new_master() {
    v1::scheduler::Event::Subscribed what;
    what.mutable_framework_id()->set_value("own");
    machine->subscribed(what);
    for (const auto& entry : tasks)
      update(entry.first, v1::TASK_RUNNING);
  }

  std::string definition(const std::string& command,
                         const std::string& more = "") const {
    return "{'cmd':'" + command
           + "','cpus':1,'mem':100,'autoscale':{'scaleDownSeconds':60," + rule
           + "}" + more + "}";
  }

  /// Replaces the definition, without force.
  answer deploy(const std::string& command, const std::string& more = "") {
    auto got = request("PUT", "/v2/apps/web?partialUpdate=false",
                       definition(command, more));
    EXPECT_EQ(got.status / 100, 2) << got.raw.body;
    deployment = got.body["deploymentId"].text();
    return got;
  }

  answer scale_to(int instances) {
    return request("PUT", "/v2/apps/web",
                   "{'instances':" + std::to_string(instances) + "}");
  }

  void run(int seconds) {
    for (int i = 0; i < 2 * seconds; ++i)
      run_half_second();
  }

  void run_half_second() {
    auto serving = std::ranges::count_if(tasks, [this](const auto& entry) {
      return counters[entry.first].first >= burn_seconds;
    });
    for (const auto& entry : tasks) {
      auto& [age, used] = counters[entry.first];
      auto share = load / std::max(static_cast<double>(serving), 1.0);
      used += 0.5 * (age < burn_seconds ? 4 : std::min(share, cpus_limit));
      age += 0.5;
    }
    pass(500);
    answer_usage();
    report_requests();
    if (!suppressed)
      for (const auto& task : offer())
        update(task, v1::TASK_RUNNING);
    while (!killed.empty())
      update(std::string{*killed.begin()}, v1::TASK_KILLED);
  }

  void answer_usage() {
    v1::scheduler::Event event;
    for (const auto& call : all_calls)
      for (const auto& demand : call.set_demands().demands())
        if (demand.count() > 0)
          last_demand = demand;
    for (const auto& call : std::exchange(all_calls, {}))
      for (const auto& id : call.read_usage().task_ids()) {
        ++readings;
        if (id.value() == silent_task)
          continue;
        auto& task = *event.mutable_usage()->add_tasks();
        *task.mutable_task_id() = id;
        task.set_clock_seconds(static_cast<double>(now) / 1000);
        task.set_cpu_seconds(counters[id.value()].second);
        task.set_mem_bytes(mem << 20);
      }
    handle(event);
  }

  void report_requests() {
    if (!requests)
      return;
    catalog::Report report;
    report.mutable_findings();
    report.add_outputs()->set_kind("haproxy");
    report.mutable_outputs(0)->set_measures(true);
    auto& sample = *report.add_traffic();
    sample.set_output("haproxy");
    sample.set_until_ms(now);
    sample.set_duration_ms(500);
    auto& item = *sample.add_items();
    item.set_id("/web");
    item.set_config(target().config());
    item.set_requests(*requests / 2);
    ASSERT_FALSE(machine->commands().report_balancer("edge", report));
  }

  const Spec& target() const {
    return *machine->view().context.table.target_of("/web");
  }

  int count() const {
    return static_cast<int>(target().app().instances());
  }

  void grow_to(int instances) {
    load = 0.6 * instances;
    run(50);
    ASSERT_EQ(count(), instances);
  }

  std::string rule = "'min':2,'max':12,'cpuPercent':60";
  std::string deployment;
  double load = 1.2;
  double cpus_limit = 100;
  double burn_seconds = 0;
  uint64_t mem = 50;
  std::optional<uint32_t> requests;
  std::string silent_task;
  size_t readings = 0;
  v1::Demand last_demand;
  /// By task: its age and its cpu time, in seconds.
  std::map<std::string, std::pair<double, double>> counters;
};

} // namespace agora::service
