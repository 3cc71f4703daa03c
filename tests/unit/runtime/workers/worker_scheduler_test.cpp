// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/worker_scheduler.hpp"

#include "runtime/workers/activity.hpp"
#include "runtime/workers/run_job.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <gtest/gtest.h>

#include <future>
#include <latch>

namespace agora {
namespace {

struct config : caf::actor_system_config {
  config() {
    set("scheduler.max-threads", size_t{2});
    module_factories.emplace_back(make_worker_scheduler);
  }
};

TEST(worker_scheduler, runs_the_actors_of_a_system_and_ends_with_it) {
  config how;
  std::promise<int> sum;
  caf::actor_system system{how};
  ASSERT_EQ(system.scheduler().num_workers(), 2u);
  // Two actors that give each other the word.
  auto add = [&sum](caf::event_based_actor* self) -> caf::behavior {
    return {
      [self, &sum](int so_far, int left, const caf::actor& other) {
        if (left == 0)
          sum.set_value(so_far);
        else
          self->send(other, so_far + left, left - 1, caf::actor{self});
      },
    };
  };
  caf::anon_send(system.spawn(add), 0, 1'000, system.spawn(add));
  EXPECT_EQ(sum.get_future().get(), 500'500);
}

// Nobody should, but somebody's framework will.
TEST(worker_scheduler, an_actor_may_block_until_another_has_run) {
  config how;
  // Outlives the actors, which end with the system.
  std::promise<void> answered;
  caf::actor_system system{how};
  auto answer = system.spawn([&answered]() -> caf::behavior {
    return {
      [&answered](int) {
        answered.set_value();
      },
    };
  });
  auto blocks = system.spawn(
    [&answered, answer](caf::event_based_actor* self) -> caf::behavior {
      return {
        [&answered, answer, self](int) {
          self->send(answer, 1);
          answered.get_future().wait();
        },
      };
    });
  caf::anon_send(blocks, 1);
}

struct counted_state {
  static inline const char* name = "counted";
  job_lane lane{"counted jobs", {.grace = {}}};
};

TEST(ActivityTest, ShowsABlockedActorWithItsMessagesAndItsJob) {
  std::latch blocked{1};
  std::latch release{1};
  config how;
  caf::actor_system system{how};
  // It counts down by a message each, so most come during its turn.
  auto actor = system.spawn(
    [&](caf::stateful_actor<counted_state>* self) -> caf::behavior {
      return {[&, self](int left) {
        if (left > 0)
          return self->send(self, left - 1);
        auto work = [&](const std::stop_token&) {
          release.wait();
          return status{};
        };
        run_job(self, self->state.lane, work, [](const status&) {});
        blocked.count_down();
        release.wait();
      }};
    });
  caf::anon_send(actor, 1'000);
  blocked.wait();
  work_loads actors;
  work_loads lanes;
  read_actor_loads(actors);
  read_lane_loads(lanes, actors);
  release.count_down();
  caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  // Its first message may have come with its start, which counts none.
  EXPECT_NEAR(static_cast<double>(actors["counted"].done), 1'000, 1);
  EXPECT_EQ(actors["counted"].running, 1U);
  EXPECT_EQ(actors["counted"].awaited_lane, "counted jobs");
  EXPECT_EQ(lanes["counted jobs"].running, 1U);
}

TEST(ActivityTest, RecentFiguresCoverTwoWindows) {
  using namespace std::chrono_literals;
  const turn_counter::clock::time_point start{1000s};
  turn_counter turns;
  auto read_at = [&](std::chrono::seconds passed) {
    work_load load;
    turns.read(start + passed, load);
    return load;
  };
  turns.add(30, start - 60s, start + 3s);
  EXPECT_DOUBLE_EQ(read_at(3s).busy, 1);
  EXPECT_DOUBLE_EQ(read_at(15s).busy, 0.2);
  EXPECT_DOUBLE_EQ(read_at(15s).per_second, 2);
  EXPECT_EQ(read_at(15s).longest_turn, 63s);
  EXPECT_EQ(read_at(20s).longest_turn, 0s);
  EXPECT_EQ(read_at(20s).done, 30U);
}

} // namespace
} // namespace agora
