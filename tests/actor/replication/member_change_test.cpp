// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/actor/replication/replica_fixture.hpp"

namespace agora::test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

session::ChangeMasters add(uint32_t number) {
  session::ChangeMasters what;
  what.mutable_add()->set_number(number);
  what.mutable_add()->set_address("m" + std::to_string(number) + ":7050");
  return what;
}

session::ChangeMasters remove(uint32_t number) {
  session::ChangeMasters what;
  what.mutable_remove()->set_number(number);
  return what;
}

session::ChangeMasters transfer(uint32_t number) {
  session::ChangeMasters what;
  what.mutable_transfer()->set_to(number);
  return what;
}

class MemberChange : public replica_fixture {
protected:
  size_t voters_at(node& at) {
    size_t voters = 0;
    auto known = list(at);
    for (auto& master : known.masters())
      voters += master.learner() ? 0 : 1;
    return voters;
  }

  std::vector<std::string> addresses_at(node& at) {
    std::vector<std::string> known;
    auto members = list(at);
    for (auto& master : members.masters())
      known.push_back(master.address());
    return known;
  }

  node& follower() {
    for (auto& one : nodes)
      if (one->replica && one.get() != leader())
        return *one;
    ADD_FAILURE() << "nobody follows";
    return *nodes.front();
  }
};

TEST_F(MemberChange, AFourthAndAFifthAreTakenInWhileOneIsDown) {
  start_three();
  ASSERT_TRUE(propose(*leader(), {"a"}));
  crash(follower());
  for (uint32_t number : {4u, 5u}) {
    start(add_node(), 0);
    run_for(1s);
    auto added = change(*leader(), add(number));
    ASSERT_TRUE(added) << describe(added.error());
    run_for(3s);
    EXPECT_EQ(voters_at(*leader()), number);
  }
  ASSERT_TRUE(propose(*leader(), {"b"}));
  run_for(1s);
  EXPECT_TRUE(all_have("b"));
}

TEST_F(MemberChange, OneThatDoesNotAnswerIsNotTakenIn) {
  start_three();
  auto refused = change(*leader(), add(4));
  ASSERT_FALSE(refused);
  EXPECT_EQ(code_of(refused.error()), errc::unreachable);
  EXPECT_THAT(text_of(refused.error()), HasSubstr("m4:7050"));
  EXPECT_THAT(list(*leader()).masters(), SizeIs(3));
}

TEST_F(MemberChange, NumbersAndAddressesAreGivenOnce) {
  start_three();
  auto refused = change(*leader(), add(2));
  EXPECT_EQ(code_of(refused.error()), errc::already_exists);
  auto other = add(7);
  other.mutable_add()->set_address("m2:7050");
  EXPECT_EQ(code_of(change(*leader(), other).error()), errc::already_exists);
}

TEST_F(MemberChange, WhoDoesNotLeadChangesNothing) {
  start_three();
  EXPECT_EQ(code_of(change(follower(), remove(1)).error()), errc::not_leader);
}

TEST_F(MemberChange, TheLastOneThatVotesStays) {
  start(add_node(), 1, true);
  run_for(2s);
  auto refused = change(*leader(), remove(1));
  EXPECT_EQ(code_of(refused.error()), errc::conflict);
  EXPECT_THAT(text_of(refused.error()), HasSubstr("last"));
}

TEST_F(MemberChange, OneAtATime) {
  start_three();
  caf::anon_send(leader()->owner->log, add(4)); // It waits for m4.
  run_for(100ms);
  auto refused = change(*leader(), remove(follower().number));
  EXPECT_EQ(code_of(refused.error()), errc::conflict);
}

TEST_F(MemberChange, ALeaderThatIsRemovedHandsOver) {
  start_three();
  auto* old = leader();
  ASSERT_TRUE(change(*old, remove(old->number)));
  run_for(3s);
  auto* now = leader();
  ASSERT_NE(now, nullptr);
  EXPECT_NE(now, old);
  EXPECT_THAT(list(*now).masters(), SizeIs(2));
  ASSERT_TRUE(propose(*now, {"a"}));
}

// It is the only one that can end it: the other one does not know that it may
// lead without it.
TEST_F(MemberChange, ARemovalThatOnlyTheRemovedHasIsDoneInTheEnd) {
  for (int i = 0; i < 2; ++i)
    add_node();
  for (auto& one : nodes)
    start(*one, 2, one->number == 1);
  run_for(5s);
  auto& old = *leader();
  auto& stays = follower();
  // For a while, and what was under way is lost.
  auto cut_off = [&](simulation::world::duration time) {
    net.cut(old.machine, stays.machine);
    net.cut(stays.machine, old.machine);
    run_for(time);
    net.reset_all(old.machine);
    run_for(1s);
    net.heal_all();
  };
  auto members_at = [](node& at) {
    return at.log->machine().log().members().members().size();
  };
  caf::anon_send(old.owner->log, remove(old.number));
  cut_off(30s);
  ASSERT_EQ(members_at(old), 1u);
  ASSERT_EQ(members_at(stays), 2u);
  // It leads for two messages only.
  for (auto i = 0; i < 1'500'000 && old.log->machine().leads() == nullptr; ++i)
    run_for(20us);
  ASSERT_NE(old.log->machine().leads(), nullptr);
  cut_off(1s); // Before its first entry has arrived.
  run_for(30s);
  ASSERT_EQ(members_at(stays), 1u);
  ASSERT_EQ(leader(), &stays);
  ASSERT_TRUE(propose(stays, {"a"}));
}

TEST_F(MemberChange, NobodyIsRemovedWhomTheOthersNeed) {
  start_three();
  auto& away = follower();
  crash(away);
  run_for(1s);
  auto& needed = follower();
  auto refused = change(*leader(), remove(needed.number));
  ASSERT_FALSE(refused);
  EXPECT_EQ(code_of(refused.error()), errc::permission_denied);
  EXPECT_THAT(text_of(refused.error()),
              HasSubstr("not reached is master " + std::to_string(away.number)
                        + " at " + to_string(address_of(away.number))));
  ASSERT_TRUE(propose(*leader(), {"a"}));
  ASSERT_TRUE(change(*leader(), remove(away.number)));
  EXPECT_THAT(list(*leader()).masters(), SizeIs(2));
  ASSERT_TRUE(propose(*leader(), {"b"}));
}

TEST_F(MemberChange, AllMayMoveAtOnceIfTheyAreToldWhereTheyAre) {
  start_three();
  ASSERT_TRUE(propose(*leader(), {"a"}));
  run_for(500ms);
  for (auto& one : nodes)
    crash(*one);
  port = 8050;
  for (auto& one : nodes)
    start(*one);
  run_for(8s);
  ASSERT_NE(leader(), nullptr);
  ASSERT_TRUE(propose(*leader(), {"b"}));
  run_for(500ms);
  for (auto& one : nodes) {
    EXPECT_THAT(addresses_at(*one),
                ElementsAre("m1:8050", "m2:8050", "m3:8050"));
    EXPECT_THAT(one->owner->leadership->masters, SizeIs(3));
    EXPECT_EQ(one->owner->state.rbegin()->second, "b");
  }
}

TEST_F(MemberChange, OneThatMovesAloneIsFoundAndTheLogSaysSoWhenItLeads) {
  start_three();
  auto& moved = follower();
  crash(moved);
  port = 8050;
  start(moved); // It is told of others that are not there.
  run_for(2s);
  ASSERT_TRUE(change(*leader(), transfer(moved.number)));
  run_for(2s);
  ASSERT_EQ(leader(), &moved);
  for (auto& one : nodes) {
    auto known = addresses_at(*one);
    ASSERT_THAT(known, SizeIs(3));
    for (uint32_t number = 1; number <= 3; ++number)
      EXPECT_EQ(known[number - 1],
                "m" + std::to_string(number)
                  + (number == moved.number ? ":8050" : ":7050"));
  }
}

TEST_F(MemberChange, LeadershipIsHandedOver) {
  start_three();
  auto& to = follower();
  ASSERT_TRUE(change(*leader(), transfer(to.number)));
  run_for(500ms);
  EXPECT_EQ(leader(), &to);
  EXPECT_EQ(code_of(change(*leader(), transfer(9)).error()), errc::not_found);
}

TEST_F(MemberChange, AWipedMemberIsAnotherOne) {
  start_three();
  auto& lost = follower();
  ASSERT_TRUE(propose(*leader(), {"a"}));
  crash(lost);
  lost.disk->wipe();
  start(lost);
  run_for(5s);
  // It is not talked to under its old number, and knows nothing.
  EXPECT_THAT(lost.owner->state, IsEmpty());
  ASSERT_TRUE(change(*leader(), remove(lost.number)));
  run_for(1s);
  auto added = change(*leader(), add(lost.number));
  ASSERT_TRUE(added) << describe(added.error());
  run_for(3s);
  EXPECT_EQ(voters_at(*leader()), 3u);
  EXPECT_TRUE(all_have("a"));
}

TEST_F(MemberChange, AFounderThatLostItsDiskFoundsNothing) {
  start_three();
  ASSERT_TRUE(propose(*leader(), {"a"}));
  auto& founder = *nodes.front();
  crash(founder);
  founder.disk->wipe();
  start(founder, 3, true);
  run_for(5s);
  EXPECT_THAT(founder.owner->failures, IsEmpty());
  EXPECT_THAT(founder.owner->state, IsEmpty());
  EXPECT_EQ(founder.owner->leadership->cluster_id, "");
  // It waits, and can be taken in.
  ASSERT_TRUE(change(*leader(), remove(1)));
  run_for(1s);
  auto added = change(*leader(), add(1));
  ASSERT_TRUE(added) << describe(added.error());
  run_for(3s);
  EXPECT_TRUE(all_have("a"));
}

TEST_F(MemberChange, ADirectoryIsOfOneNumber) {
  start_three();
  auto& one = follower();
  crash(one);
  auto log = replicated_log::open({std::shared_ptr<void>{}, one.disk.get()},
                                  "test", settings, 1);
  ASSERT_TRUE(log);
  replica_options as_another;
  as_another.number = 9;
  auto refused = check_replica(as_another, **log);
  EXPECT_EQ(code_of(refused), errc::invalid_config);
  EXPECT_THAT(text_of(refused),
              HasSubstr("master " + std::to_string(one.number)));
}

} // namespace
} // namespace agora::test
