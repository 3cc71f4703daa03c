// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-replay/history_trace.hpp"
#include "tools/agora-replay/job_replay.hpp"
#include "tools/agora-replay/packing_replay.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace agora::load {
namespace {

std::string swf_row(uint64_t submitted, uint64_t run_time, uint64_t size) {
  return "1 " + std::to_string(submitted) + " -1 " + std::to_string(run_time)
         + " " + std::to_string(size)
         + " -1 -1 -1 -1 -1 1 -1 -1 -1 0 -1 -1 -1\n";
}

TEST(Replay, DelaysTheJobsOfAHistoryBehindItsApps) {
  constexpr int64_t second = 1'000'000'000;
  history_trace recorded{0, 100 * second};
  history::Event event;
  auto ran = [&](int64_t from, int64_t until, double cpus) {
    event.mutable_resources()->set_cpus(cpus);
    event.set_time_ns(until * second);
    event.set_state(v1::TASK_FINISHED);
    event.clear_action();
    recorded.take_event(event);
    event.set_time_ns(from * second);
    event.set_state(v1::TASK_STAGING);
    event.set_action("launched");
    recorded.take_event(event);
  };
  ran(70, 71, 1);
  ran(50, 60, 4);
  ran(12, 22, 2);
  ran(10, 20, 2);
  event.set_app("/web");
  recorded.take_running(event);
  auto trace = std::move(recorded).finish().first;
  trace.agents.assign(2, resources::of_milli(4'000));
  EXPECT_EQ(replay_jobs(trace)->starts,
            (std::vector<double>{0, 10, 12, 50, 70}));
  trace.agents.pop_back();
  auto starts = replay_jobs(trace)->starts;
  // The allocator earmarks the room for the large job, but not for ever.
  EXPECT_GE(starts.back(), 70);
  starts.pop_back();
  EXPECT_EQ(starts, (std::vector<double>{0, 10, 20, never_started}));
}

TEST(Replay, RefusesABadTraceWithItsLine) {
  auto error = [](const auto& read) {
    return read ? "" : text_of(read.error());
  };
  EXPECT_EQ(error(read_swf("; MaxNodes: 4\n\n1 2 3\n")),
            "line 3: the Standard Workload Format has 18 columns, not 3");
  EXPECT_EQ(error(read_swf(swf_row(0, 1, 5), 4)),
            "line 1: the job needs 5 of 4 processors");
  EXPECT_TRUE(error(read_swf(swf_row(0, 1, 5))).ends_with("use --processors"));
  EXPECT_EQ(error(read_swf("")), "the trace has no job");
  EXPECT_EQ(error(read_alibaba_tasks("cpu_milli,memory_mib,gpu\n")),
            "line 1: there is no column num_gpu");
  EXPECT_TRUE(error(read_alibaba_nodes("cpu_milli,memory_mib,gpu\n1,nan,1"))
                .starts_with("line 2: memory_mib is"));
}

TEST(Replay, BackfillDoesNotDelayTheFirstJob) {
  auto trace = *read_swf(swf_row(0, 10, 2) + swf_row(1, 10, 4)
                           + swf_row(2, 20, 2) + swf_row(3, 5, 2),
                         4);
  EXPECT_EQ(schedule_in_order(trace, true).starts,
            (std::vector<double>{0, 10, 20, 3}));
  EXPECT_EQ(schedule_in_order(trace, false).starts,
            (std::vector<double>{0, 10, 20, 20}));
}

TEST(Replay, PreemptedWorkIsNotUtilization) {
  auto trace = *read_swf(swf_row(0, 60, 1) + swf_row(20, 20, 2), 2);
  auto played = *replay_jobs(trace, 1);
  EXPECT_EQ(played.preemptions, 1U);
  EXPECT_DOUBLE_EQ(figures_of(trace, played).utilization_percent, 50);
}

TEST(Replay, AGeneratedTraceFillsTheClusterAndNoMore) {
  std::mt19937 random{1};
  std::string text;
  for (uint64_t i = 0; i < 2'000; ++i) {
    auto size = 1U << random() % 5;
    text += swf_row(i * 600, 1 + random() % 3'600, size);
  }
  auto trace = *read_swf(text, 16);
  auto played = *replay_jobs(trace);
  std::map<int64_t, int64_t> changes;
  for (size_t i = 0; i < trace.jobs.size(); ++i) {
    auto start = std::llround(played.starts[i] * 1000);
    EXPECT_GE(start, trace.jobs[i].submitted * 1000);
    changes[start] += trace.jobs[i].processors;
    changes[start + trace.jobs[i].run_time * 1000] -= trace.jobs[i].processors;
  }
  int64_t busy = 0;
  for (auto [time, change] : changes)
    EXPECT_LE(busy += change, 16);
  EXPECT_GT(
    figures_of(trace, played).utilization_percent,
    figures_of(trace, schedule_in_order(trace, true)).utilization_percent - 2);
}

TEST(Replay, PackingStrandsFewerGpusThanBestFit) {
  auto nodes = *read_alibaba_nodes("cpu_milli,memory_mib,gpu,model\n"
                                   "8000,64,2,T4\n32000,64,2,T4\n");
  auto tasks = *read_alibaba_tasks("cpu_milli,memory_mib,num_gpu,gpu_spec\n"
                                   "1000,1,2,A10\n8000,1,1,\n4000,1,1,\n"
                                   "4000,1,1,A10|T4\n4000,1,1,\n");
  EXPECT_EQ(replay_packing(nodes, tasks).tasks, 4U);
  EXPECT_EQ(pack_best_fit(nodes, tasks).tasks, 3U);
}

} // namespace
} // namespace agora::load
