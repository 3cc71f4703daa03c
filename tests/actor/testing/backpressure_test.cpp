// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/scheduler_calls.hpp"
#include "actors/testing/test_cluster.hpp"

#include <caf/all.hpp>
#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;
using v1::scheduler::Event;

/// Of a megabyte each: twice what the sessions of these tests queue.
constexpr size_t large_tasks = 32;

struct progress {
  size_t launched = 0;
  size_t subscriptions = 0;
};

/// Launches one large task for each offer.
scheduler_actor::behavior_type
large_launcher(scheduler_actor::pointer self,
               const framework_driver_actor& driver, progress* seen) {
  return {
    [self, driver, seen](const Event& event) {
      seen->subscriptions += event.has_subscribed() ? 1 : 0;
      for (const auto& offer : event.offers().offers()) {
        if (seen->launched == large_tasks)
          return;
        auto task = calls::shell_task(
          offer, "t" + std::to_string(++seen->launched), "work", 1, 64);
        task.set_data(std::string(1'000'000, 'd'));
        self->send(driver, calls::accept(offer, {std::move(task)}));
      }
    },
  };
}

class SessionBackpressureTest : public testing::Test {
protected:
  void start(size_t agents, const std::string& each) {
    test_cluster_options options;
    options.agents.assign(agents, each);
    options.settings.sessions.window_bytes = size_t{2} << 20;
    options.settings.sessions.queue_bytes = size_t{16} << 20;
    cluster_ = std::make_unique<test_cluster>(options);
    ASSERT_TRUE(cluster_->run_until(
      [&] {
        return cluster_->attached_agents() == agents;
      },
      1min));
  }

  void add_launcher() {
    driver_options options;
    options.info.set_name("large");
    options.limits.handed_events = 4;
    cluster_->add_framework(options, [this](caf::actor_system& system,
                                            const framework_driver_actor& to) {
      return system.spawn(large_launcher, to, &seen_);
    });
  }

  bool all_finish() {
    return cluster_->run_until(
      [&] {
        return cluster_->count_tasks(v1::TASK_FINISHED) == large_tasks;
      },
      2min);
  }

  progress seen_;
  std::unique_ptr<test_cluster> cluster_;
};

TEST_F(SessionBackpressureTest, LaunchesThatPiledUpReachTheirAgent) {
  start(1, "cpus:100;mem:10000");
  cluster_->cut_off_agent(0);
  add_launcher();
  ASSERT_TRUE(cluster_->run_until(
    [&] {
      return cluster_->tasks().size() == large_tasks;
    },
    1min));
  cluster_->crash_agent(0);
  cluster_->reconnect_agent(0);
  cluster_->start_agent(0);
  EXPECT_TRUE(all_finish());
}

TEST_F(SessionBackpressureTest, ASchedulerThatAcceptsMuchKeepsItsSession) {
  start(large_tasks, "cpus:1;mem:64");
  add_launcher();
  EXPECT_TRUE(all_finish());
  EXPECT_EQ(seen_.subscriptions, 1u);
}

} // namespace

} // namespace agora::simulation
