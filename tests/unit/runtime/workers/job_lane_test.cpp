// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/job_lane.hpp"

#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <future>
#include <pthread.h>

namespace agora {

namespace {

TEST(JobLaneTest, OneOwnerLeavesThreadsAndQueueForAnother) {
  std::promise<void> release;
  std::promise<void> served;
  auto block = [released = release.get_future().share()] {
    released.wait();
  };
  job_lane lane{"test", {.threads = 2, .waiting = 8}};
  int accepted = 0;
  while (lane.post(block, {.owner = "alpha"}))
    ++accepted;
  EXPECT_LE(accepted, 5);
  auto serve = [&] {
    served.set_value();
  };
  EXPECT_TRUE(lane.post(serve, {.owner = "bravo"}));
  EXPECT_EQ(served.get_future().wait_for(std::chrono::seconds{30}),
            std::future_status::ready);
  release.set_value();
}

TEST(JobLaneTest, AHangingResourceHoldsUpOnlyTheJobsWithItsKeys) {
  std::promise<void> release;
  std::promise<void> done;
  std::string order;
  job_lane lane{"test", {.threads = 2}};
  auto hang = [released = release.get_future().share()] {
    released.wait();
  };
  lane.post(hang, {.resource = "hanging"});
  lane.post(hang, {.resource = "hanging"});
  auto add = [&] {
    order += " add";
  };
  auto remove = [&] {
    order += " delete";
    done.set_value();
  };
  auto other = [&] {
    order += "other";
    release.set_value();
  };
  lane.post(add, {.resource = "hanging", .key = "pod"});
  lane.post(remove, {.resource = "healthy", .key = "pod"});
  lane.post(other, {.resource = "healthy", .key = "other"});
  done.get_future().wait();
  EXPECT_EQ(order, "other add delete");
}

TEST(JobLaneTest, AJobWaitsWhileNoThreadCanBeCreated) {
  std::promise<void> done;
  job_lane{"earlier"}.post([] {});
  job_lane lane{"test"};
  pthread_attr_t defaults;
  size_t usual = 0;
  ::pthread_getattr_default_np(&defaults);
  ::pthread_attr_getstacksize(&defaults, &usual);
  auto set_stack_bytes = [&](size_t bytes) {
    ::pthread_attr_setstacksize(&defaults, bytes);
    ::pthread_setattr_default_np(&defaults);
  };
  set_stack_bytes(size_t{1} << 60);
  EXPECT_TRUE(lane.post([&] {
    done.set_value();
  }));
  auto ended = done.get_future();
  EXPECT_EQ(ended.wait_for(std::chrono::seconds{0}),
            std::future_status::timeout);
  set_stack_bytes(usual);
  ::pthread_attr_destroy(&defaults);
  ended.wait();
}

TEST(JobLaneTest, IdleLanesHaveNoThreads) {
  auto threads = [] {
    return std::distance(std::filesystem::directory_iterator{"/proc/self/task"},
                         {});
  };
  auto before = threads();
  const std::array lanes{job_lane{"first"}, job_lane{"second"}};
  EXPECT_LE(threads(), before);
}

TEST(JobLaneTest, ItsEndStopsTheRunningJobAndDropsTheWaitingOne) {
  std::promise<void> begun;
  std::promise<void> stopped;
  std::string ran;
  {
    job_lane lane{"test", {.waiting = 1, .grace = {}}};
    lane.post([&, stop = lane.stop_token()] {
      const std::stop_callback wake{stop, [&] {
                                      stopped.set_value();
                                    }};
      begun.set_value();
      stopped.get_future().wait();
      ran += "first";
    });
    auto later = [&] {
      ran += " later";
    };
    EXPECT_TRUE(lane.post(later));
    EXPECT_FALSE(lane.post(later));
    begun.get_future().wait();
  }
  EXPECT_EQ(ran, "first");
}

TEST(JobLaneTest, ItsEndLeavesAHangingJobBehind) {
  std::promise<void> begun;
  std::promise<void> release;
  auto ended = std::make_shared<std::promise<void>>();
  {
    job_lane lane{"test", {.grace = std::chrono::milliseconds{1}}};
    lane.post([&begun, ended, released = release.get_future().share()] {
      begun.set_value();
      released.wait();
      ended->set_value();
    });
    begun.get_future().wait();
  }
  auto end = ended->get_future();
  EXPECT_EQ(end.wait_for(std::chrono::seconds{0}), std::future_status::timeout);
  release.set_value();
  end.wait();
}

} // namespace

} // namespace agora
