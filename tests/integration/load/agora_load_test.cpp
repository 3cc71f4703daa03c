// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Each run of agora-load, small: its figures are there, nothing is lost, and
// nothing is left behind. No figure is judged: machines differ.
#include "runtime/json/json_codec.hpp"
#include "runtime/json/json_value.hpp"
#include "tests/support/child_process.hpp"
#include "tests/support/scratch_directory.hpp"

#include "agora/load/load.pb.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

namespace agora::load {

namespace {

/// A slow machine is no fault of the load's.
constexpr std::chrono::seconds longest_run{180};

class agora_load_test : public ::testing::Test {
protected:
  /// Starts agora-load with a directory of its own for temporary files.
  child_process start(std::vector<std::string> arguments) {
    auto* directory = std::getenv("AGORA_BIN_DIR");
    AGORA_CHECK(directory != nullptr);
    arguments.insert(arguments.begin(), std::string{directory} + "/agora-load");
    return child_process{std::move(arguments), {"TMPDIR=" + scratch_.path()}};
  }

  /// Runs it to its end, and reads its one line.
  template <class Figures>
  Figures run(std::vector<std::string> arguments) {
    auto load = start(std::move(arguments));
    EXPECT_EQ(load.wait(longest_run), 0) << load.err();
    Figures figures;
    EXPECT_EQ(load.out().find('\n'), load.out().size() - 1) << load.out();
    EXPECT_FALSE(from_json(load.out(), figures)) << load.out();
    EXPECT_TRUE(is_clean());
    return figures;
  }

  bool is_clean() const {
    return std::filesystem::is_empty(scratch_.path());
  }

  scratch_directory scratch_;
};

TEST_F(agora_load_test, launch_counts_every_task_once) {
  auto figures = run<LaunchFigures>(
    {"launch", "--agents", "20", "--frameworks", "2", "--tasks", "200"});
  EXPECT_EQ(figures.tasks(), 200u);
  EXPECT_GE(figures.connections(), 16u);
  EXPECT_TRUE(figures.has_elections());
  EXPECT_EQ(figures.elections(), 0u);
  EXPECT_TRUE(figures.has_tasks_lost());
  EXPECT_EQ(figures.tasks_lost(), 0u);
  EXPECT_TRUE(figures.has_tasks_doubled());
  EXPECT_EQ(figures.tasks_doubled(), 0u);
  EXPECT_GT(figures.tasks_per_second(), 0);
  EXPECT_GT(figures.accept_to_running_p50_ms(), 0);
  EXPECT_GE(figures.accept_to_running_p99_ms(),
            figures.accept_to_running_p50_ms());
  EXPECT_TRUE(figures.has_master_cpu_us_per_task());
  EXPECT_TRUE(figures.has_agent_cpu_us_per_task());
  EXPECT_GT(figures.messages_per_task(), 0);
  EXPECT_GT(figures.master_rss_bytes(), 1'000'000u);
}

TEST_F(agora_load_test, launch_runs_real_tasks_on_real_agents) {
  auto figures
    = run<LaunchFigures>({"launch", "--real", "--command", "true", "--agents",
                          "1", "--frameworks", "1", "--tasks", "40"});
  EXPECT_TRUE(figures.real());
  EXPECT_EQ(figures.tasks_lost(), 0u);
  EXPECT_GT(figures.spawn_cpu_us(), 0);
  EXPECT_GT(figures.cpu_per_launch_ratio(), 0);
}

TEST_F(agora_load_test, hold_measures_with_everything_held) {
  auto figures = run<HoldFigures>({"hold", "--agents", "20", "--tasks", "100"});
  EXPECT_EQ(figures.tasks_lost(), 0u);
  EXPECT_GT(figures.registered_per_second(), 0);
  EXPECT_TRUE(figures.has_bytes_per_agent());
  EXPECT_TRUE(figures.has_bytes_per_task());
  EXPECT_GT(figures.master_rss_bytes(), 1'000'000u);
  EXPECT_GT(figures.empty_accept_to_running_p50_ms(), 0);
  EXPECT_GT(figures.held_accept_to_running_p50_ms(), 0);
}

TEST_F(agora_load_test, restart_loses_and_doubles_nothing) {
  auto figures = run<RestartFigures>(
    {"restart", "--agents", "20", "--frameworks", "2", "--tasks", "100"});
  EXPECT_TRUE(figures.has_tasks_lost());
  EXPECT_EQ(figures.tasks_lost(), 0u);
  EXPECT_TRUE(figures.has_tasks_doubled());
  EXPECT_EQ(figures.tasks_doubled(), 0u);
  EXPECT_GT(figures.seconds_to_first_offer(), 0);
  EXPECT_TRUE(figures.has_master_cpu_seconds());
  EXPECT_GT(figures.seconds_to_all_agents(), 0);
}

TEST_F(agora_load_test, agents_with_own_tls_connections_survive_a_restart) {
  auto figures = run<RestartFigures>({"restart", "--agents", "30",
                                      "--frameworks", "2", "--tasks", "100",
                                      "--connection-per-agent", "--secure"});
  EXPECT_EQ(figures.connections(), 32u);
  EXPECT_EQ(figures.tasks_lost(), 0u);
  EXPECT_EQ(figures.tasks_doubled(), 0u);
}

TEST_F(agora_load_test, agents_rejoin_the_cluster_network_after_a_failover) {
  auto figures = run<FailoverFigures>({"failover", "--agents", "20", "--tasks",
                                       "100", "--rounds", "1", "--network"});
  EXPECT_EQ(figures.seconds_to_all_agents_size(), 1);
  EXPECT_EQ(figures.tasks_lost(), 0u);
}

TEST_F(agora_load_test, failover_loses_and_doubles_nothing) {
  auto figures
    = run<FailoverFigures>({"failover", "--agents", "20", "--frameworks", "2",
                            "--tasks", "100", "--rounds", "2"});
  EXPECT_EQ(figures.masters(), 3u);
  EXPECT_GE(figures.elections(), 2u);
  EXPECT_TRUE(figures.has_tasks_lost());
  EXPECT_EQ(figures.tasks_lost(), 0u);
  EXPECT_TRUE(figures.has_tasks_doubled());
  EXPECT_EQ(figures.tasks_doubled(), 0u);
  EXPECT_GT(figures.seconds_to_commit_median(), 0);
  EXPECT_GE(figures.seconds_to_offer_worst(),
            figures.seconds_to_offer_median());
}

TEST_F(agora_load_test, log_stores_values_on_three_members) {
  auto figures = run<LogFigures>(
    {"log", "--outstanding", "8", "--size", "100", "--seconds", "1s"});
  EXPECT_EQ(figures.members(), 3u);
  EXPECT_EQ(figures.outstanding(), 8u);
  EXPECT_EQ(figures.connections(), 4u);
  EXPECT_EQ(figures.size(), 100u);
  EXPECT_GE(figures.seconds(), 1);
  EXPECT_GT(figures.entries(), 0u);
  EXPECT_NEAR(figures.entries_per_second(),
              static_cast<double>(figures.entries()) / figures.seconds(),
              figures.entries_per_second() / 100);
  EXPECT_GT(figures.p50_ms(), 0);
  EXPECT_GE(figures.p99_ms(), figures.p50_ms());
  EXPECT_GT(figures.worst_ms(), 0);
  EXPECT_TRUE(figures.has_unknown());
  EXPECT_GT(figures.leader_cpu(), 0);
  EXPECT_GT(figures.followers_cpu(), 0);
  EXPECT_GT(figures.client_cpu(), 0);
}

TEST_F(agora_load_test, log_runs_on_a_member_alone) {
  auto figures = run<LogFigures>(
    {"log", "--members", "1", "--outstanding", "1", "--seconds", "1s"});
  EXPECT_EQ(figures.members(), 1u);
  EXPECT_EQ(figures.connections(), 1u);
  EXPECT_GT(figures.entries(), 0u);
  EXPECT_EQ(figures.followers_cpu(), 0);
}

TEST_F(agora_load_test, log_snapshot_gives_a_wiped_member_the_state) {
  auto figures = run<LogSnapshotFigures>(
    {"log-snapshot", "--state-mib", "4", "--seconds", "1s"});
  EXPECT_EQ(figures.members(), 3u);
  EXPECT_EQ(figures.state_bytes(), uint64_t{4} << 20);
  EXPECT_GT(figures.seconds_to_vote(), 0);
  EXPECT_GT(figures.quiet_worst_ms(), 0);
  EXPECT_GT(figures.entries(), 0u);
  EXPECT_GE(figures.worst_ms(), figures.p50_ms());
  EXPECT_EQ(figures.unknown(), 0u);
}

TEST_F(agora_load_test, log_catch_up_gives_a_member_what_it_lacks) {
  auto figures = run<LogCatchUpFigures>(
    {"log-catch-up", "--entries", "5000", "--seconds", "1s"});
  EXPECT_EQ(figures.members(), 3u);
  EXPECT_EQ(figures.outstanding(), 16u);
  EXPECT_GE(figures.entries_missed(), 5'000u);
  EXPECT_GT(figures.entries_per_second_before(), 0);
  EXPECT_GT(figures.entries_per_second_away(), 0);
  EXPECT_GT(figures.entries_per_second_during(), 0);
  EXPECT_GT(figures.seconds_to_catch_up(), 0);
  EXPECT_GT(figures.ratio(), 0);
}

TEST_F(agora_load_test, a_signal_ends_a_log_run_and_cleans_up) {
  auto load = start({"log", "--seconds", "1000s"});
  ASSERT_TRUE(load.wait_for_output("entries in", longest_run)) << load.err();
  load.signal(SIGINT);
  EXPECT_EQ(load.wait(longest_run), 128 + SIGINT);
  EXPECT_TRUE(load.out().empty()) << load.out();
  EXPECT_TRUE(is_clean());
}

TEST_F(agora_load_test, a_signal_ends_it_and_cleans_up) {
  auto load = start(
    {"launch", "--agents", "20", "--frameworks", "1", "--tasks", "10000000"});
  ASSERT_TRUE(load.wait_for_output("launched", longest_run)) << load.err();
  load.signal(SIGINT);
  EXPECT_EQ(load.wait(longest_run), 128 + SIGINT);
  EXPECT_NE(load.err().find("interrupted"), std::string::npos) << load.err();
  EXPECT_TRUE(load.out().empty()) << load.out();
  EXPECT_TRUE(is_clean());
}

TEST_F(agora_load_test, what_is_missing_is_said_when_patience_ends) {
  // One agent has room for 32 tasks, which do not end.
  auto load = start({"launch", "--agents", "1", "--frameworks", "1", "--tasks",
                     "40", "--command", "sleep infinity", "--patience", "15s"});
  EXPECT_EQ(load.wait(longest_run), 1);
  EXPECT_NE(
    load.err().find("gave up after 15 s without progress: 0 of 40 tasks "
                    "have ended, 32 launched"),
    std::string::npos)
    << load.err();
  EXPECT_TRUE(is_clean());
}

TEST_F(agora_load_test, MeasuresTheServiceFramework) {
  auto load = start({"services", "--agents", "4", "--apps", "110",
                     "--instances", "2", "--subscribers", "2"});
  ASSERT_EQ(load.wait(longest_run), 0) << load.err();
  EXPECT_NE(load.out().find("takeover_s"), std::string::npos) << load.out();
  EXPECT_TRUE(is_clean());
}

TEST_F(agora_load_test, discovery_changes_servers_without_a_reload) {
  auto load = start(
    {"discovery", "--services", "12", "--instances", "2", "--rounds", "3"});
  ASSERT_EQ(load.wait(longest_run), 0) << load.err();
  auto second = load.out().find("among_all");
  EXPECT_NE(load.out().find("\"reloads\":0", second), std::string::npos)
    << load.out();
  EXPECT_TRUE(is_clean());
}

TEST_F(agora_load_test, JobsStartEveryPlannedRun) {
  auto load = start({"jobs", "--agents", "2", "--schedules", "70", "--steps",
                     "3", "--bursts", "1", "--seconds", "1"});
  ASSERT_EQ(load.wait(longest_run), 0) << load.err();
  auto figures = parse_json(load.out());
  ASSERT_TRUE(figures) << load.out();
  EXPECT_EQ((*figures)["every_minute"]["runs"].number(), 2);
  EXPECT_GE((*figures)["tasks_started"].number(), 1 + 2 + 70);
  for (const auto* name :
       {"chain_s", "idle_rss_bytes", "array_accepted_ms",
        "backfill_accepted_ms", "takeover_s"})
    EXPECT_GT((*figures)[name].number(), 0) << name;
  EXPECT_TRUE(is_clean());
}

TEST_F(agora_load_test, TenantsAreMeasuredAndLeaveNoProcess) {
  auto load = start({"tenants", "--agents", "2", "--tenants", "2", "--apps",
                     "3", "--rounds", "1"});
  ASSERT_EQ(load.wait(longest_run), 0) << load.err();
  EXPECT_NE(load.out().find("restart_at_depth_8_s"), std::string::npos)
    << load.out();
  EXPECT_TRUE(is_clean());
}

TEST_F(agora_load_test, a_limit_is_named) {
  auto load = start({"launch", "--agents", "1000000"});
  EXPECT_EQ(load.wait(longest_run), 2);
  EXPECT_NE(load.err().find("--agents: from 1 to"), std::string::npos)
    << load.err();
  auto log = start({"log", "--members", "0"});
  EXPECT_EQ(log.wait(longest_run), 2);
  EXPECT_NE(log.err().find("--members: from 1 to"), std::string::npos)
    << log.err();
}

} // namespace

} // namespace agora::load
