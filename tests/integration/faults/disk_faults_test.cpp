// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// Three masters, and what becomes of the data of one of them, or of all.
#include "tests/integration/faults/fault_cluster.hpp"
#include "tests/integration/faults/own_namespaces.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace agora {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

constexpr uint64_t mebibyte = uint64_t{1} << 20;

class DiskFaults : public fault_cluster {
protected:
  static constexpr int jobs = 60;

  /// Runs a batch, so that there is something in every log.
  void fill_logs() {
    begin_batch(jobs);
    expect_batch_done();
  }

  /// The largest write-ahead log of a master that does not run.
  fs::path wal_of(int number) const {
    fs::path largest;
    for (auto& entry : fs::directory_iterator{data_of(number) + "/db"})
      if (entry.path().extension() == ".log"
          && (largest.empty() || entry.file_size() > fs::file_size(largest)))
        largest = entry.path();
    return largest;
  }

  static void flip_bit(const fs::path& file, uint64_t at) {
    std::fstream bytes{file, std::ios::in | std::ios::out | std::ios::binary};
    bytes.seekg(static_cast<std::streamoff>(at));
    auto byte = static_cast<char>(bytes.get() ^ 0x10);
    bytes.seekp(static_cast<std::streamoff>(at));
    bytes.put(byte);
  }

  std::string last_line_of(int number) const {
    auto log = log_of(number);
    while (!log.empty() && log.back() == '\n')
      log.pop_back();
    return log.substr(log.rfind('\n') + 1);
  }

  /// While work is done, the disk of a master fills up: it ends, and the
  /// others go on; with room again it comes back.
  void fill_disk_of(const std::function<int()>& choose) {
    std::map<int, std::unique_ptr<small_disk>> disks;
    for (int i = 1; i <= masters; ++i) {
      disks[i] = std::make_unique<small_disk>(data_of(i), 256 * mebibyte);
      // RocksDB takes the room for a whole file at once.
      set_environment(i, {"AGORA_WRITE_BUFFER=1MiB"});
    }
    start();
    auto full = choose();
    disks[full]->resize(disks[full]->used() + mebibyte / 16);
    begin_batch(jobs, 64 << 10);
    EXPECT_EQ(master(full).wait(std::chrono::seconds{60}), 1);
    EXPECT_THAT(last_line_of(full), HasSubstr("error"));
    EXPECT_THAT(last_line_of(full), HasSubstr("is full"));
    EXPECT_THAT(last_line_of(full), HasSubstr(data_of(full)));
    expect_batch_done();
    EXPECT_NE(await_leader_but(full), 0);
    disks[full]->resize(256 * mebibyte);
    start_master(full);
    expect_whole();
    for (int i = 1; i <= masters; ++i)
      kill_master(i);
  }

  /// Soon, if not now.
  bool log_says(int master, const std::string& what) {
    return eventually([&] {
      return log_of(master).find(what) != std::string::npos;
    });
  }

  void take_in_anew(int number) {
    auto removed = agora({"masters", "remove", std::to_string(number)});
    EXPECT_EQ(removed.code, 0) << removed.err;
    auto added = agora(
      {"masters", "add", std::to_string(number) + "=" + address_of(number)});
    EXPECT_EQ(added.code, 0) << added.err;
  }
};

TEST_F(DiskFaults, AFollowerWhoseDiskIsFullEndsAndComesBack) {
  fill_disk_of([this] {
    return others({await_leader()}).front();
  });
}

TEST_F(DiskFaults, ALeaderWhoseDiskIsFullEndsAndComesBack) {
  fill_disk_of([this] {
    return await_leader();
  });
}

TEST_F(DiskFaults, AFollowerWithATornFileCatchesUp) {
  start();
  fill_logs();
  auto torn = others({await_leader()}).front();
  kill_master(torn);
  auto wal = wal_of(torn);
  ASSERT_GT(fs::file_size(wal), 4'096u);
  // Entries that it has confirmed are behind that.
  fs::resize_file(wal, fs::file_size(wal) / 4 * 3);
  start_master(torn);
  EXPECT_TRUE(log_says(await_leader(), "it is sent again what it lacks"));
  expect_whole();
}

TEST_F(DiskFaults, AFlippedBitStopsTheStartAndNothingElse) {
  start();
  fill_logs();
  auto damaged = others({await_leader()}).front();
  kill_master(damaged);
  auto wal = wal_of(damaged);
  auto middle = fs::file_size(wal) / 2;
  flip_bit(wal, middle);
  start_master(damaged);
  EXPECT_EQ(master(damaged).wait(), 1);
  EXPECT_THAT(last_line_of(damaged), HasSubstr("is damaged"));
  EXPECT_THAT(last_line_of(damaged), HasSubstr(wal.string()));
  EXPECT_EQ(agora({"run", "--", "/bin/true"}).code, 0);
  flip_bit(wal, middle);
  start_master(damaged);
  expect_whole();
}

TEST_F(DiskFaults, AMemberWithoutItsDiskDoesNotVoteUnderItsOldNumber) {
  start();
  auto leads = await_leader();
  auto wiped = others({leads}).front();
  auto away = others({leads, wiped}).front();
  kill_master(wiped);
  fs::remove_all(data_of(wiped));
  start_master(wiped);
  EXPECT_TRUE(log_says(leads, "is known with another data directory"));
  // Two of three run, and one of them counts.
  kill_master(away);
  EXPECT_TRUE(eventually([this] {
    return agora({"--timeout", "5s", "status"}).code == 3;
  }));
  EXPECT_EQ(leader(), 0);
  start_master(away);
  EXPECT_NE(await_leader_but(wiped), 0);
  take_in_anew(wiped);
  expect_whole();
}

TEST_F(DiskFaults, TheDataOfAnotherMemberAreRefused) {
  start();
  fill_logs();
  auto leads = await_leader();
  auto one = others({leads})[0];
  auto other = others({leads})[1];
  kill_master(one);
  kill_master(other);
  fs::remove_all(data_of(other));
  fs::copy(data_of(one), data_of(other), fs::copy_options::recursive);
  start_master(other);
  EXPECT_EQ(master(other).wait(), 2);
  EXPECT_THAT(
    last_line_of(other),
    HasSubstr("this data directory is that of master " + std::to_string(one)));
  // A copy of a member makes no majority.
  EXPECT_EQ(agora({"--timeout", "5s", "status"}).code, 3);
  start_master(one);
  EXPECT_NE(await_leader_but(other), 0);
  fs::remove_all(data_of(other));
  start_master(other);
  take_in_anew(other);
  expect_whole();
}

TEST_F(DiskFaults, TheDataOfAnotherClusterAreRefused) {
  // A cluster of its own is founded on the machine of the third master.
  auto third = data_of(3);
  {
    auto foreign = start_program(
      "agorad",
      {"master", "--id", "3", "--bootstrap", "--listen", address_of(3),
       "--insecure-listen", "--work-dir", scratch_.file(name_of(3))},
      name_of(3));
    ASSERT_TRUE(eventually([&] {
      return agora({"--timeout", "5s", "status"}, address_of(3)).code == 0;
    }));
    foreign->signal(SIGTERM);
    EXPECT_EQ(foreign->wait(), 0);
  }
  auto kept = scratch_.file("foreign");
  fs::rename(third, kept);
  start();
  // An agent that belongs to no cluster yet takes the first that it meets.
  ASSERT_EQ(agora({"run", "--", "/bin/true"}).code, 0);
  kill_master(3);
  fs::remove_all(third);
  fs::rename(kept, third);
  start_master(3);
  EXPECT_TRUE(eventually([this] {
    return log_of(3).find("belongs to cluster") != std::string::npos
           || log_of(1).find("belongs to cluster") != std::string::npos;
  }));
  // Who asks the third gets into its own cluster.
  EXPECT_EQ(
    agora({"run", "--", "/bin/true"}, address_of(1) + "," + address_of(2)).code,
    0);
  kill_master(3);
  fs::remove_all(third);
  start_master(3);
  take_in_anew(3);
  expect_whole();
}

TEST_F(DiskFaults, AllAreKilledAtOnceAndComeBack) {
  start();
  begin_history();
  begin_batch(jobs);
  ASSERT_TRUE(await_begun(10));
  for (int i = 1; i <= masters; ++i)
    master(i).signal(SIGKILL);
  for (int i = 1; i <= masters; ++i)
    ASSERT_EQ(master(i).wait(), 128 + SIGKILL);
  for (int i = 1; i <= masters; ++i)
    start_master(i);
  expect_batch_done();
  expect_whole();
  expect_linearizable();
}

} // namespace
} // namespace agora
