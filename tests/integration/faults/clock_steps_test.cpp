// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// Three masters, of which somebody sets the clocks.
#include "storage/log/log_storage.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "tests/integration/faults/fault_cluster.hpp"

#include "agora/cluster/entries.pb.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <fstream>
#include <iomanip>
#include <limits>
#include <sstream>

namespace agora {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

class ClockSteps : public fault_cluster {
protected:
  static constexpr int jobs = 80;

  /// Starts everything; the masters' clocks can be set.
  void start_with_clocks() {
    for (int i = 1; i <= masters; ++i) {
      set_clock(i, 0s);
      set_environment(
        i, {"LD_PRELOAD=" AGORA_CLOCK_STEP, "CLOCK_STEP_FILE=" + clock_of(i)});
    }
    start();
  }

  /// By how much a master's wall clock is off from now on.
  void set_clock(int master, std::chrono::seconds step) {
    auto ns = std::chrono::nanoseconds{step}.count();
    // In place: the master has mapped the file.
    std::fstream file{clock_of(master),
                      std::ios::in | std::ios::out | std::ios::binary};
    if (!file)
      file.open(clock_of(master), std::ios::out | std::ios::binary);
    file.write(reinterpret_cast<const char*>(&ns), sizeof ns);
  }

  /// The seconds since the epoch of the last line that a master has logged.
  std::chrono::sys_seconds last_logged(int master) const {
    auto log = log_of(master);
    log.pop_back();
    std::tm when{};
    std::istringstream{log.substr(log.rfind('\n') + 1)}
      >> std::get_time(&when, "%Y-%m-%dT%H:%M:%S");
    return std::chrono::sys_seconds{std::chrono::seconds{::timegm(&when)}};
  }

  /// When each command in a master's log was proposed, in the log's order. The
  /// master must not run.
  std::vector<int64_t> proposal_times(int master) const {
    std::vector<int64_t> times;
    rocksdb_settings settings;
    settings.kind = "master";
    auto opened = open_rocksdb_store(data_of(master), settings);
    EXPECT_TRUE(opened) << describe(opened.error());
    if (!opened)
      return times;
    log_storage log{std::move(*opened), "cluster"};
    auto found = log.load();
    EXPECT_TRUE(found) << describe(found.error());
    constexpr auto all = std::numeric_limits<uint64_t>::max();
    auto entries = log.read(1, all - 1, 1'000'000, size_t{64} << 20);
    EXPECT_TRUE(entries) << describe(entries.error());
    if (!entries)
      return times;
    for (auto& one : *entries) {
      cluster::Entry entry;
      if (one->kind != entry_kind::command)
        continue;
      EXPECT_TRUE(entry.ParseFromString(one->payload)) << one->index;
      times.push_back(entry.proposed_ns());
    }
    return times;
  }

  std::string clock_of(int master) const {
    return scratch_.file("clock-" + std::to_string(master));
  }
};

TEST_F(ClockSteps, TheClockOfALeaderJumpsAndNothingElseHappens) {
  start_with_clocks();
  auto leads = await_leader();
  auto before = list_of_leader()->term();
  begin_batch(jobs);
  int begun = 0;
  for (auto step : {600s, -1'200s, 3'600s, 0s}) {
    ASSERT_TRUE(await_begun(begun += 15));
    set_clock(leads, step);
  }
  expect_batch_done();
  EXPECT_EQ(leader(), leads);
  EXPECT_EQ(list_of_leader()->term(), before);
  expect_whole();
  EXPECT_THAT(log_of(leads), Not(HasSubstr("unreachable")));
  // Here they were set indeed.
  set_clock(leads, 36'000s);
  EXPECT_EQ(agora({"run", "--", "/bin/true"}).code, 0);
  EXPECT_GT(last_logged(leads), std::chrono::system_clock::now() + 9h);
  // The next one has a clock that is behind by hours.
  ASSERT_EQ(
    agora({"masters", "transfer", std::to_string(others({leads}).front())})
      .code,
    0);
  EXPECT_EQ(agora({"run", "--", "/bin/true"}).code, 0);
  for (int i = 1; i <= masters; ++i)
    kill_master(i);
  auto times = proposal_times(leads);
  EXPECT_GT(times.size(), size_t{jobs});
  EXPECT_TRUE(std::is_sorted(times.begin(), times.end()));
}

TEST_F(ClockSteps, MastersWithClocksHoursApartAgree) {
  start_with_clocks();
  set_clock(1, -7'200s);
  set_clock(2, 7'200s);
  begin_batch(jobs);
  for (int i = 0; i < 5; ++i) {
    auto to = 1 + await_leader() % masters;
    auto moved = agora({"masters", "transfer", std::to_string(to)});
    EXPECT_EQ(moved.code, 0) << moved.err;
  }
  expect_batch_done();
  expect_whole();
  EXPECT_EQ(cluster_status().agents_unreachable(), 0u);
  for (int i = 1; i <= masters; ++i)
    EXPECT_THAT(log_of(i), Not(HasSubstr("unreachable")));
}

} // namespace
} // namespace agora
