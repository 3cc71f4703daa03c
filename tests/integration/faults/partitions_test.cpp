// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// Three masters, and a network that drops what is sent.
#include "tests/integration/faults/fault_cluster.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using testing::HasSubstr;
using testing::Not;

class Partitions : public fault_cluster {
protected:
  static constexpr int jobs = 60;

  /// With jobs under way, the network drops something; then another master
  /// must lead, and when the network works again, everything.
  void expect_another_leads_when(
    const std::function<void(const std::string& leader)>& fault) {
    start();
    begin_history();
    begin_batch(jobs);
    ASSERT_TRUE(await_begun(5));
    auto old = await_leader();
    ASSERT_NE(old, 0);
    fault(name_of(old));
    EXPECT_NE(await_leader_but(old), 0);
    expect_batch_done();
    network().heal();
    expect_whole();
    expect_linearizable();
  }

  uint64_t term() const {
    auto list = list_of_leader();
    return list ? list->term() : 0;
  }
};

TEST_F(Partitions, ALeaderThatIsCutOffIsReplaced) {
  expect_another_leads_when([this](auto& leader) {
    network().cut({leader}, all_but({leader}));
    network().cut({leader}, {"user"});
  });
}

TEST_F(Partitions, ALeaderThatHearsNobodyIsReplaced) {
  expect_another_leads_when([this](auto& leader) {
    network().drop(all_but({leader}), {leader});
  });
}

TEST_F(Partitions, ALeaderThatNobodyHearsIsReplaced) {
  expect_another_leads_when([this](auto& leader) {
    network().drop({leader}, all_but({leader}));
  });
}

// Masters reach each other, and nobody else reaches the leader: it leads on,
// and what it cannot reach waits.
TEST_F(Partitions, ALeaderThatOnlyMastersReachLeadsOn) {
  start();
  begin_batch(jobs);
  ASSERT_TRUE(await_begun(5));
  auto old = await_leader();
  network().cut({name_of(old)}, {"agent-1", "agent-2", "user"});
  auto seen = agora({"--timeout", "3s", "status"});
  EXPECT_EQ(seen.code, 3) << seen.out;
  network().heal();
  expect_batch_done();
  EXPECT_EQ(leader(), old);
  expect_whole();
}

TEST_F(Partitions, AFollowerThatIsCutOffDoesNotDisturbAnybody) {
  start();
  auto leads = await_leader();
  auto before = term();
  auto away = others({leads}).front();
  network().cut({name_of(away)}, all_but({name_of(away)}));
  begin_batch(jobs);
  expect_batch_done();
  EXPECT_EQ(leader(), leads);
  network().heal();
  expect_whole();
  // It has asked for votes all the while, and has asked first whether it would
  // get them.
  EXPECT_EQ(leader(), leads);
  EXPECT_EQ(term(), before);
}

TEST_F(Partitions, AFollowerThatHearsNobodyDoesNotDisturbAnybody) {
  start();
  auto leads = await_leader();
  auto before = term();
  auto deaf = others({leads}).front();
  network().drop(all_but({name_of(deaf)}), {name_of(deaf)});
  begin_batch(jobs);
  expect_batch_done();
  network().heal();
  expect_whole();
  EXPECT_EQ(leader(), leads);
  EXPECT_EQ(term(), before);
}

// TCP alone would wait for as long again as they were apart.
TEST_F(Partitions, MastersNoticeSoonThatTheyDoNotHearEachOther) {
  start();
  auto leads = await_leader();
  auto away = others({leads}).front();
  network().cut({name_of(away)}, all_but({name_of(away)}));
  EXPECT_TRUE(eventually(
    [&] {
      return log_of(leads).find("nothing was heard of the peer for 5 s")
             != std::string::npos;
    },
    std::chrono::seconds{20}));
  network().heal();
  expect_whole();
}

TEST_F(Partitions, WhoIsLeftWithAMinorityHearsSo) {
  start();
  begin_history();
  auto old = await_leader();
  auto here = name_of(old);
  // The user and the leader on one side, everything else on the other.
  network().cut({here, "user"}, all_but({here}));
  // Started before the leader can know: this has to come to an end, and must
  // neither be done nor be said to have failed.
  auto change = agora({"--timeout", "4s", "masters", "remove",
                       std::to_string(others({old}).front())},
                      address_of(old));
  EXPECT_EQ(change.code, 1) << change.out << change.err;
  EXPECT_THAT(change.err, HasSubstr("not known"));
  auto read = agora({"--timeout", "4s", "tasks"});
  EXPECT_EQ(read.code, 3) << read.out;
  EXPECT_THAT(read.err, HasSubstr("may be old"));
  auto list = agora({"--timeout", "4s", "masters"}, address_of(old));
  EXPECT_EQ(list.code, 3) << list.err;
  EXPECT_THAT(list.out, HasSubstr("may be old"));
  network().heal();
  expect_whole();
  EXPECT_EQ(list_of_leader()->masters_size(), masters);
  // What had no answer may still have been done: nobody says that it failed.
  EXPECT_THAT(history(1), HasSubstr("-> unknown"));
  EXPECT_THAT(history(1), Not(HasSubstr("-> failed")));
  expect_linearizable();
}

TEST_F(Partitions, NobodyReachesNobodyAndThenEverybodyDoes) {
  start();
  begin_batch(jobs);
  ASSERT_TRUE(await_begun(5));
  network().cut({"master-1"}, {"master-2", "master-3"});
  network().cut({"master-2"}, {"master-3"});
  EXPECT_TRUE(eventually([this] {
    return agora({"--timeout", "2s", "status"}).code == 3;
  }));
  network().heal();
  expect_batch_done();
  expect_whole();
}

} // namespace
} // namespace agora
