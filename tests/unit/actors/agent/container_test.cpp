// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/process/process_spec.hpp"
#include "actors/agent/isolation/isolation_planner.hpp"
#include "actors/agent/isolation/name_files.hpp"
#include "actors/container/container_machine.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/validation/docker_parameters.hpp"

#include <gmock/gmock.h>

#include <cmath>
#include <random>

namespace agora {

namespace {

using enum container_phase;

/// Records what a machine asks for.
struct container_run {
  container_machine machine;
  std::vector<container_phase> phases = {};
  std::vector<container_event> events = {};

  void take(const container_machine::outputs& outputs) {
    for (const auto& output : outputs)
      if (const auto* phase = std::get_if<container_phase>(&output))
        phases.push_back(*phase);
      else if (const auto* event = std::get_if<container_event>(&output))
        events.push_back(*event);
  }
};

TEST(ContainerMachineTest, GoesThroughEveryPhaseThatItNeeds) {
  container_run run{{container_id{"c"}, {true, true, true, true}}};
  run.take(run.machine.start());
  for (auto needs_helper : {false, true, false, false, true, false, false})
    run.take(run.machine.phase_done(needs_helper));
  run.take(run.machine.process_started({}));
  run.take(run.machine.limit_exceeded(
    v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK, "full"));
  run.take(run.machine.process_exited({}));
  EXPECT_EQ(run.events.size(), 1U) << "its ports are not free yet";
  run.take(run.machine.phase_done());
  EXPECT_THAT(run.phases,
              testing::ElementsAre(locking, provisioning, pulling, provisioning,
                                   preparing, fetching, isolating, launching,
                                   cleaning));
  EXPECT_EQ(std::get<container_exited>(run.events.back()).limit_text, "full");
}

TEST(ContainerMachineTest, EndsOnceAndCleansUpWhateverHappens) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random{seed};
    auto one_in = [&](unsigned count) {
      return random() % count == 0;
    };
    const container_needs needs{one_in(2), one_in(2), one_in(2), one_in(2)};
    container_run run{{container_id{"c"}, needs}};
    auto& machine = run.machine;
    auto was_killed_early = false;
    run.take(machine.start());
    for (int step = 0; step < 100 && machine.phase() != ended; ++step) {
      auto phase = machine.phase();
      if (one_in(8)) {
        was_killed_early |= phase < launching;
        run.take(machine.signal(kill_mode::terminate));
      } else if (phase == running) {
        run.take(machine.process_exited({}));
      } else if (one_in(8)) {
        run.take(machine.phase_failed("no"));
      } else if (phase == launching) {
        run.take(machine.process_started({}));
      } else {
        run.take(machine.phase_done(
          (phase == provisioning || phase == preparing) && one_in(2)));
      }
    }
    ASSERT_EQ(machine.phase(), ended);
    ASSERT_EQ(std::ranges::count_if(
                run.events,
                [](const auto& event) {
                  return !std::holds_alternative<container_started>(event);
                }),
              1);
    ASSERT_EQ(std::ranges::count(run.phases, cleaning),
              needs.host_files ? 1 : 0);
    ASSERT_FALSE(was_killed_early
                 && std::ranges::count(run.phases, launching) > 0);
  }
}

v1::TaskInfo sized_task(double mem) {
  v1::TaskInfo task;
  task.mutable_task_id()->set_value("t");
  *task.add_resources() = calls::scalar("cpus", 1);
  *task.add_resources() = calls::scalar("mem", mem);
  return task;
}

container_start start_of(const v1::TaskInfo& task) {
  return configure_task({}, {}, task, "a", container_id{"c"}, "/w/sandboxes/c");
}

TEST(ContainerConfigTest, LimitsFollowRequestsAndLimits) {
  auto task = sized_task(8);
  EXPECT_FALSE(start_of(task).config->wants_isolation);
  EXPECT_EQ(start_of(task).config->resources.memory_limit, 32U << 20);
  (*task.mutable_limits())["mem"].set_value(10);
  EXPECT_TRUE(start_of(task).config->wants_isolation);
  EXPECT_EQ(start_of(task).config->resources.memory_limit, 10U << 20);
  v1::ExecutorInfo executor;
  *executor.add_resources() = calls::scalar("mem", 100);
  auto other = sized_task(50);
  auto limit = [&] {
    return configure_executor({}, executor, {&task, &other}, "a", {}, {})
      .config->resources.memory_limit;
  };
  EXPECT_EQ(limit(), 160U << 20);
  (*other.mutable_limits())["mem"].set_value(INFINITY);
  EXPECT_EQ(limit(), 0U);
}

TEST(ContainerConfigTest, OnlyPlainTasksOfOneRoleShareShims) {
  auto group_of = [](const container_start& start) {
    return process_spec(start, {})->shim_group;
  };
  auto task = sized_task(8);
  task.clear_container();
  task.mutable_task_id()->set_value("t");
  auto start = start_of(task);
  EXPECT_NE(group_of(start), "");
  task.mutable_resources(0)->mutable_allocation_info()->set_role("other");
  EXPECT_NE(group_of(start_of(task)), group_of(start));
  start.secrets = std::make_shared<session::LaunchSecrets>();
  EXPECT_EQ(group_of(start), "");
  (*task.mutable_limits())["mem"].set_value(8);
  EXPECT_EQ(group_of(start_of(task)), "");
}

TEST(ContainerConfigTest, ValueReplacesTheEntrypointUnlessItIsDocker) {
  auto task = sized_task(8);
  task.mutable_command()->set_shell(false);
  task.mutable_command()->set_value("value");
  task.mutable_container()->mutable_docker()->set_image("i");
  auto words = [&] {
    launch_context context;
    context.provisioned.image = {{"entry"}, {"cmd"}, {}, {}, {}};
    auto spec = process_spec(start_of(task), context);
    return spec->arguments.empty() ? std::vector{spec->command}
                                   : spec->arguments;
  };
  EXPECT_THAT(words(), testing::ElementsAre("entry", "value"));
  task.mutable_container()->clear_docker();
  task.mutable_container()->set_type(v1::ContainerInfo::MESOS);
  task.mutable_container()->mutable_mesos()->mutable_image()->set_type(
    v1::Image::DOCKER);
  task.mutable_container()
    ->mutable_mesos()
    ->mutable_image()
    ->mutable_docker()
    ->set_name("i");
  EXPECT_THAT(words(), testing::ElementsAre("value"));
  task.mutable_command()->clear_value();
  EXPECT_THAT(words(), testing::ElementsAre("entry", "cmd"));
}

TEST(DockerParametersTest, RefusesByNameWhatCouldAddLinesOrOptions) {
  for (const auto& [key, value] :
       std::multimap<std::string, std::string>{{"sysctl", "a=b"},
                                               {"add-host", "a\nb:1.2.3.4"},
                                               {"dns", "1.1.1.1 x"},
                                               {"tmpfs", "/t:suid"},
                                               {"env", "=x"},
                                               {"shm-size", "99999999999999g"},
                                               {"ulimit", "nofile=2:1"},
                                               {"volume", "named:/x"}}) {
    container_options options;
    EXPECT_THAT(text_of(apply_docker_parameter(key, value, options)),
                testing::HasSubstr(key));
  }
}

TEST(IsolationPlannerTest, PlanSurvivesItsEncodingAndNoPrefixOfItPasses) {
  auto task = sized_task(8);
  task.mutable_container()->mutable_docker()->set_image("i");
  auto text = encode_isolation(
    isolation_planner{{}, {"/w 1", {}, {}, {1, 2}}}.plan(start_of(task), {}));
  isolation_spec decoded;
  ASSERT_TRUE(decode_isolation(text, decoded));
  EXPECT_EQ(decoded.overlay, "/w 1/containers/c");
  EXPECT_EQ(encode_isolation(decoded), text);
  for (size_t size = 0; size + 1 < text.size(); ++size)
    ASSERT_FALSE(decode_isolation(text.substr(0, size), decoded)) << size;
}

TEST(IsolationPlannerTest, OnlyLoopbackAndListedRegistriesMayUseHttp) {
  isolation_settings settings;
  settings.insecure_registries = {"own:5000"};
  const isolation_planner planner{settings, {}};
  for (const auto* name :
       {"localhost/a", "127.0.0.1:5/a", "docker://own:5000/a"})
    EXPECT_TRUE(planner.is_insecure(name)) << name;
  for (const auto* name : {"localhost", "127.example.com/a", "own:5001/a"})
    EXPECT_FALSE(planner.is_insecure(name)) << name;
}

TEST(NameFilesTest, OwnNetworkCannotUseTheHostsLoopbackResolver) {
  container_options options;
  const std::string host = "nameserver 127.0.0.53\nnameserver 10.0.0.1\n";
  EXPECT_EQ(resolver_file(host, options), host);
  options.network = network_mode::bridge;
  EXPECT_EQ(resolver_file(host, options), "nameserver 10.0.0.1\n");
}

} // namespace

} // namespace agora
