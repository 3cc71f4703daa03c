// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// Three masters, and whether they wait for their disks: a process that is
// killed does not show it, because the system still has what it wrote.
#include "tests/integration/faults/fault_cluster.hpp"

#include <gmock/gmock.h>

#include <array>
#include <fstream>

namespace agora {
namespace {

using testing::HasSubstr;

class DiskSync : public fault_cluster {
protected:
  void start_with_counted_disks() {
    for (int i = 1; i <= masters; ++i) {
      write(i, 0, 0);
      write(i, 1, 0);
      set_environment(
        i, {"LD_PRELOAD=" AGORA_DISK_SYNC, "DISK_SYNC_FILE=" + numbers_of(i)});
    }
    start();
  }

  /// How often a master has waited for its disk.
  uint64_t syncs_of(int master) const {
    uint64_t count = 0;
    std::ifstream{numbers_of(master), std::ios::binary}.read(
      reinterpret_cast<char*>(&count), sizeof count);
    return count;
  }

  void set_failing(int master, bool fails) {
    write(master, 1, fails ? 1 : 0);
  }

private:
  std::string numbers_of(int master) const {
    return scratch_.file("disk-" + std::to_string(master));
  }

  void write(int master, int which, uint64_t value) {
    // In place: the master has mapped the file.
    std::fstream file{numbers_of(master),
                      std::ios::in | std::ios::out | std::ios::binary};
    if (!file)
      file.open(numbers_of(master), std::ios::out | std::ios::binary);
    file.seekp(which * static_cast<std::streamoff>(sizeof value));
    file.write(reinterpret_cast<const char*>(&value), sizeof value);
  }
};

TEST_F(DiskSync, WhatIsAcknowledgedIsOnTheDisksOfAMajority) {
  start_with_counted_disks();
  constexpr uint64_t runs = 5;
  std::array<uint64_t, masters> before{};
  for (int i = 1; i <= masters; ++i)
    before[i - 1] = syncs_of(i);
  for (uint64_t i = 0; i < runs; ++i)
    ASSERT_EQ(agora({"run", "--", "/bin/true"}).code, 0);
  int waited = 0;
  for (int i = 1; i <= masters; ++i)
    waited += syncs_of(i) >= before[i - 1] + runs ? 1 : 0;
  EXPECT_GE(waited, 2);
}

TEST_F(DiskSync, AMasterWhoseDiskFailsEndsAndNothingIsLost) {
  start_with_counted_disks();
  begin_history();
  begin_batch(40);
  ASSERT_TRUE(await_begun(10));
  auto failing = await_leader();
  set_failing(failing, true);
  EXPECT_EQ(master(failing).wait(), 1);
  EXPECT_THAT(log_of(failing), HasSubstr("Input/output error"));
  EXPECT_NE(await_leader_but(failing), 0);
  set_failing(failing, false);
  start_master(failing);
  expect_batch_done();
  expect_whole();
  expect_linearizable();
}

} // namespace
} // namespace agora
