// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/operator/request_access.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/validation/volume_work.hpp"
#include "storage/cluster/rules/role_rules.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"
#include "tests/unit/actors/master/sharing_fixture.hpp"

#include "agora/volume/transfers.pb.h"

namespace agora::test {

namespace {

using cluster::Transfer;
using testing::HasSubstr;

/// The task "t" uses the volume "v" on `source`.
class TransfersTest : public SharingTest {
protected:
  using SharingTest::SharingTest;
  static constexpr auto usual = "cpus:4;mem:1024;disk:100";

  void SetUp() override {
    source = join("a", std::string{usual} + ";ports:[1-9];disk[MOUNT:/m]:50");
    owner = enrol({});
    parts = create("v", "cpus:1;ports:[1-1]", "disk:10");
    run(source, launching("t", source, parts));
    report(source, owner, "t", v1::TASK_RUNNING, "1");
    target = join("b", usual);
  }

  peer join(const std::string& uid, const std::string& has,
            const words& features = {"rsync", "backups"},
            const std::vector<session::HeldTask>& held = {}) {
    auto hello = message(uid, has, 1, held);
    hello.mutable_attach()->mutable_isolation()->mutable_features()->Add(
      features.begin(), features.end());
    auto session = bench.open();
    bench.from_agent(session, hello);
    return {session, bench.state().find_agent_by_uid(uid)->id.text()};
  }

  peer enrol(const std::string& known) {
    return subscribe({known,
                      {"db"},
                      1e6,
                      true,
                      {capability::VOLUME_MOVES, capability::SHARED_RESOURCES,
                       capability::RESERVATION_REFINEMENT}});
  }

  resources create(const std::string& name, const std::string& rest,
                   const std::string& disk) {
    auto mark = [&](const resource_tag& tag) {
      return tag.refined({"db", false, {}, {{name, owner.id}}});
    };
    EXPECT_EQ(change(source, operation::RESERVE,
                     *amount_of(rest + ";" + disk).retagged(mark)),
              "");
    auto made = *amount_of(disk).retagged([&](const resource_tag& tag) {
      return mark(tag).with_volume(
        persistent_volume{name, amount_of(disk).disk(), name});
    });
    EXPECT_EQ(change(source, operation::CREATE, made), "");
    return made += *amount_of(rest).retagged(mark);
  }

  std::string resize_named(int64_t from, int64_t to) {
    session::ToolRequest request;
    request.mutable_change_resources()->mutable_agent_id()->set_value(
      source.id);
    for (const auto& one :
         plan_named_volume("db", "/n", scalar_amount::of_milli(from * 1000),
                           scalar_amount::of_milli(to * 1000)))
      *request.mutable_change_resources()->add_operations() = one;
    return bench.ask(request).error().text();
  }

  resources offered(const peer& agent) {
    resources all;
    for (const auto& offer : offers_of(owner))
      if (offer.agent_id().value() == agent.id)
        all += *resources_from_wire(offer.resources());
    return all;
  }

  void run(const peer& agent, const operation& what) {
    words ids;
    for (const auto& offer : offers_of(owner))
      if (offer.agent_id().value() == agent.id)
        offers.erase(ids.emplace_back(offer.id().value()));
    auto accepted = accept_call(owner.id, ids);
    *accepted.mutable_accept()->add_operations() = what;
    bench.call(owner.session, accepted);
  }

  /// Launches the task "w" on `source`.
  void work(const std::string& fields) {
    auto what = launching("w", source, amount_of("cpus:1;mem:32"));
    auto& task = *what.mutable_launch()->mutable_task_infos(0);
    task.mutable_command()->set_value(volume_work_command);
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      fields + " app: '/db' volumes {name: 'v' role: 'db' persistence_id: 'v'}",
      task.mutable_volume_work()));
    run(source, what);
    ASSERT_NE(find(owner, "w"), nullptr) << news(owner).back().message();
  }

  static session::ToolRequest request_of(const std::string& fields) {
    volume::SetTransfer asked;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, &asked));
    session::ToolRequest request;
    request.set_set_transfer(asked.SerializeAsString());
    return request;
  }

  /// @returns the error's text.
  std::string set(const std::string& fields) {
    auto answer = bench.ask(request_of(fields));
    if (volume::TransferList list;
        list.ParseFromString(answer.transfers()) && list.transfers_size() > 0)
      id = list.transfers(0).transfer().id();
    return answer.error().text();
  }

  std::string start(const std::string& fields = "volumes: 'v'") {
    return set("start {role: 'db' " + fields + "}");
  }

  std::string drain() {
    return set("drain {mode: DRAINING deadline_ns: 0 drain {mark_gone: true} "
               "agent_id {value: '"
               + source.id + "'}}");
  }

  void mark_gone(const peer& agent) {
    EXPECT_EQ(error_of("mark_agent_gone {force: true agent_id {value: '"
                       + agent.id + "'}}"),
              "");
  }

  const Transfer& transfer() {
    return bench.state().all_transfers().at(id)->stored;
  }

  /// The agent reports the end of the current phase's work.
  void finish(const peer& agent, const std::string& failure = {}) {
    volume::TransferReport body;
    auto& one = *body.add_transfers();
    one.set_id(id);
    one.set_done(transfer().phase());
    one.set_failure(failure);
    session::AgentMessage sent;
    sent.set_transfers(body.SerializeAsString());
    bench.from_agent(agent.session, sent);
  }

  void reach(Transfer::Phase phase) {
    while (transfer().phase() < phase) {
      auto before = transfer().phase();
      if (before == Transfer::STOPPING)
        report(source, owner, "t", v1::TASK_KILLED, "2");
      finish(before == Transfer::STOPPING ? source : target);
      ASSERT_EQ(transfer().phase(), before + 1) << transfer().failure();
    }
  }

  void launch_on_target() {
    run(target, launching("t2", target, *resources_from_wire(transfer().to())));
  }

  ptrdiff_t events(event::Type type) {
    read(owner.session);
    return std::ranges::count(all_events[owner.session], type, &event::type);
  }

  peer source;
  peer target;
  peer owner;
  resources parts;
  std::string id;
};

TEST_F(TransfersTest, AVolumeIsInNoOfferUntilItsDataIsInPlace) {
  ASSERT_EQ(start(), "");
  EXPECT_EQ(offered(target), amount_of("cpus:3;mem:1024;disk:90"));
  EXPECT_EQ(events(event::INVERSE_OFFERS), 0);
  for (auto phase :
       {Transfer::STOPPING, Transfer::FINISHING, Transfer::SWITCHED}) {
    reach(phase);
    EXPECT_FALSE(offered(source).has_reservations()
                 || offered(target).has_reservations());
    EXPECT_EQ(events(event::INVERSE_OFFERS), 1);
    EXPECT_EQ(events(event::RESCIND_INVERSE_OFFER), 0);
  }
  reach(Transfer::PLACED);
  EXPECT_EQ(events(event::RESCIND_INVERSE_OFFER), 1);
  launch_on_target();
  EXPECT_EQ(transfer().phase(), Transfer::PLACED);
  report(target, owner, "t2", v1::TASK_RUNNING, "3");
  finish(source);
  EXPECT_EQ(transfer().phase(), Transfer::DONE);
  EXPECT_FALSE(record(source).total.has_reservations());
}

TEST_F(TransfersTest, TheLastCopyWaitsForTheSourceAgent) {
  start();
  reach(Transfer::STOPPING);
  report(source, owner, "t", v1::TASK_KILLED, "2");
  EXPECT_EQ(transfer().phase(), Transfer::STOPPING);
}

TEST_F(TransfersTest, AUserIsKilledAtTheDeadlineAndNotAwaitedForEver) {
  start();
  reach(Transfer::STOPPING);
  finish(source);
  EXPECT_FALSE(find(owner, "t")->kill_requested);
  bench.advance(601s);
  EXPECT_TRUE(find(owner, "t")->kill_requested);
  EXPECT_EQ(transfer().phase(), Transfer::STOPPING);
  bench.advance(600s);
  EXPECT_THAT(transfer().failure(), HasSubstr("have not stopped"));
}

TEST_F(TransfersTest, ALaunchBehindTheFenceIsDropped) {
  start();
  report(source, owner, "t", v1::TASK_FAILED, "2");
  bench.hold_log = true;
  finish(target);
  run(source, launching("late", source, parts));
  bench.commit_all();
  EXPECT_THAT(states(owner), testing::Contains("late TASK_DROPPED"));
}

TEST_F(TransfersTest, TheSourceReturnsIfTheTargetHangs) {
  start();
  reach(Transfer::SWITCHED);
  bench.advance(301s);
  EXPECT_THAT(transfer().failure(), HasSubstr("no progress"));
  EXPECT_TRUE(offered(source).contains(parts));
  finish(target);
  EXPECT_EQ(record(target).total, amount_of(usual));
}

TEST_F(TransfersTest, TheSourceReturnsIfTheTargetIsGoneBeforeALaunch) {
  start();
  reach(Transfer::PLACED);
  mark_gone(target);
  EXPECT_EQ(transfer().phase(), Transfer::UNDONE);
  EXPECT_TRUE(offered(source).contains(parts));
}

TEST_F(TransfersTest, NothingIsUndoneAfterALaunch) {
  start();
  reach(Transfer::PLACED);
  launch_on_target();
  EXPECT_THAT(set("cancel: '" + id + "'"), HasSubstr("too late"));
  mark_gone(target);
  EXPECT_EQ(transfer().phase(), Transfer::RETIRING);
  EXPECT_TRUE(volume_parts(record(source).total).empty());
}

TEST_F(TransfersTest, QuotaCountsOnlyTheDiskTwice) {
  auto limit = [&](const std::string& disk) {
    EXPECT_EQ(error_of("set_quota {role: 'db' limits {key: 'cpus' value: 1} "
                       "limits {key: 'disk' value: "
                       + disk + "}}"),
              "");
  };
  limit("19");
  EXPECT_THAT(start(), HasSubstr("both copies"));
  limit("20");
  ASSERT_EQ(start(), "");
  reach(Transfer::PLACED);
  EXPECT_EQ(to_string(consumption_by_role(bench.state())["db"].consumed),
            "cpus:1;disk:20");
  launch_on_target();
  EXPECT_NE(find(owner, "t2"), nullptr);
}

TEST_F(TransfersTest, ARefusalSaysWhyEachAgentDoesNotFit) {
  join("bare", usual, {});
  join("small", "cpus:4;disk:5;ports:[1-1]");
  auto said = start("volumes: 'v' ports: 1");
  for (const auto* why : {"rsync", "no room for disk:10", "port 1"})
    EXPECT_THAT(said, HasSubstr(why));
  EXPECT_THAT(start("volumes: 'x'"), HasSubstr("no agent has"));
  EXPECT_EQ(start(), "");
  EXPECT_THAT(start(), HasSubstr("is being moved"));
}

TEST_F(TransfersTest, AMountDiskBecomesTheSmallestThatHoldsIt) {
  create("m", "cpus:1", "disk[MOUNT:/m]:50");
  EXPECT_THAT(start("volumes: 'm'"), HasSubstr("a disk like"));
  join("c", "cpus:1;disk[MOUNT:/a]:40;disk[MOUNT:/b]:90;disk[MOUNT:/"
            "c]:60;disk[PATH:/d]:55");
  ASSERT_EQ(start("volumes: 'm'"), "");
  EXPECT_THAT(text(transfer().to()), HasSubstr("[MOUNT:/c][m]:60"));
}

TEST_F(TransfersTest, VolumesOfOneTaskMoveTogetherAndKeepTheirSize) {
  resize_named(0, 5);
  report(source, owner, "t", v1::TASK_FAILED, "2");
  run(source, launching("both", source, parts,
                        find_named_volume(record(source).total, "db", "/n")));
  ASSERT_EQ(start("volumes: 'n'"), "");
  EXPECT_THAT(text(transfer().to()), HasSubstr("[v]"));
  report(source, owner, "both", v1::TASK_FAILED, "3");
  EXPECT_THAT(resize_named(5, 6), HasSubstr("is being moved"));
  EXPECT_THAT(resize_named(5, 0), HasSubstr("is being moved"));
}

TEST_F(TransfersTest, DeletingTheVolumeUndoesItsMove) {
  start();
  report(source, owner, "t", v1::TASK_KILLED, "2");
  run(source, make_operation(operation::RETAIN, volume_parts(parts)));
  EXPECT_THAT(transfer().failure(), HasSubstr("deleted"));
}

TEST_F(TransfersTest, ADrainWaitsForItsMovesUnderANewLeaderToo) {
  ASSERT_EQ(drain(), "");
  bench.restart();
  offers.clear();
  source = join("a", text(record(source).info().resources()), {"rsync"},
                {held_task(owner.id, "t", v1::TASK_RUNNING)});
  target = join("b", usual);
  owner = enrol(owner.id);
  EXPECT_EQ(drain(), "");
  EXPECT_FALSE(find(owner, "t")->kill_requested);
  reach(Transfer::PLACED);
  launch_on_target();
  report(target, owner, "t2", v1::TASK_RUNNING, "3");
  EXPECT_EQ(ask("get_agents {}").agents().agents(0).maintenance(), "draining");
  finish(source);
  EXPECT_EQ(record(source).state, cluster::AGENT_GONE);
}

TEST_F(TransfersTest, ADrainLeavesAVolumeWhoseOnlyTargetIsItsAgent) {
  create("w", "cpus:1", "disk:10");
  auto drain_with = [&](const std::string& options) {
    return set("start {role: 'db' volumes: 'w' targets: '" + source.id
               + "'} drain {mode: DRAINING drain {" + options
               + "} agent_id {value: '" + source.id + "'}}");
  };
  EXPECT_THAT(drain_with("mark_gone: true"), HasSubstr("would be lost"));
  ASSERT_EQ(drain_with(""), "");
  EXPECT_EQ(bench.state().transfers().size(), 1U);
  EXPECT_EQ(*resources_from_wire(transfer().from()), parts);
}

TEST_F(TransfersTest, AFailedDrainLetsTheStoppedTaskStartAgain) {
  drain();
  reach(Transfer::FINISHING);
  finish(target, "the disk is full");
  EXPECT_THAT(transfer().failure(), HasSubstr("full; the drain is cancelled"));
  EXPECT_TRUE(offered(source).contains(parts));
}

TEST_F(TransfersTest, AFailedDrainLetsACrashedTaskStartAgain) {
  drain();
  report(source, owner, "t", v1::TASK_FAILED, "2");
  finish(target, "the disk is full");
  EXPECT_TRUE(offered(source).contains(parts));
}

TEST_F(TransfersTest, APlainDrainDoesNotRemoveTheSourceOfAMove) {
  start();
  ASSERT_EQ(error_of("set_maintenance {mode: DRAINING drain {mark_gone: true} "
                     "agent_id {value: '"
                     + source.id + "'}}"),
            "");
  report(source, owner, "t", v1::TASK_KILLED, "2");
  for (const auto& agent : {target, source, target, target, source}) {
    ASSERT_NE(record(source).state, cluster::AGENT_GONE);
    finish(agent);
  }
  EXPECT_EQ(transfer().phase(), Transfer::DONE);
  EXPECT_EQ(record(source).state, cluster::AGENT_GONE);
}

TEST_F(TransfersTest, ATaskThatFailsOnTheTargetCanMoveBack) {
  start();
  reach(Transfer::PLACED);
  launch_on_target();
  report(target, owner, "t2", v1::TASK_FAILED, "3");
  finish(source);
  EXPECT_EQ(start(), "");
}

TEST_F(TransfersTest, ASwitchIsNotUndoneToAnUnreachableSource) {
  start();
  reach(Transfer::SWITCHED);
  bench.lose(source.session);
  bench.advance(200s);
  ASSERT_FALSE(record(source).counted());
  bench.advance(200s);
  EXPECT_EQ(transfer().phase(), Transfer::SWITCHED);
}

TEST_F(TransfersTest, ASourceThatMissedTheEndIsToldToStopServing) {
  start();
  bench.lose(source.session);
  set("cancel: '" + id + "'");
  finish(target);
  source = join("a", text(record(source).info().resources()));
  finish(source);
  EXPECT_TRUE(std::ranges::any_of(bench.take_agent(source.session),
                                  &session::MasterMessage::has_transfers));
}

TEST_F(TransfersTest, ARestoreStopsNothingUntilItsTaskHasFinished) {
  ASSERT_EQ(start("volumes: 'v' restores: true"), "");
  EXPECT_EQ(transfer().target(), source.id);
  work("type: RESTORE backup: '1' transfer: '" + id + "'");
  bench.advance(1h);
  EXPECT_EQ(transfer().phase(), Transfer::FILLING);
  report(source, owner, "w", v1::TASK_FINISHED, "w");
  EXPECT_EQ(transfer().phase(), Transfer::STOPPING);
}

TEST_F(TransfersTest, ARestoreWithoutAGoodTaskIsUndone) {
  start("volumes: 'v' restores: true");
  bench.advance(601s);
  EXPECT_THAT(transfer().failure(), HasSubstr("no task"));
  // The offer has run out, and comes again after a pause.
  bench.advance(10s);
  finish(source);
  start("volumes: 'v' restores: true");
  work("type: RESTORE backup: '1' transfer: '" + id + "'");
  report(source, owner, "w", v1::TASK_FAILED, "w");
  EXPECT_THAT(transfer().failure(), HasSubstr("has failed"));
}

TEST_F(TransfersTest, AStoppedBackupHoldsItsVolumesUntilItEnds) {
  work("type: BACKUP form: STOPPED");
  EXPECT_EQ(events(event::INVERSE_OFFERS), 1);
  report(source, owner, "t", v1::TASK_KILLED, "2");
  EXPECT_FALSE(offered(source).has_reservations());
  EXPECT_EQ(ask("get_volumes {}").volumes().volumes(0).state(),
            "stopped for a backup");
  report(source, owner, "w", v1::TASK_FAILED, "w");
  EXPECT_EQ(events(event::RESCIND_INVERSE_OFFER), 1);
  EXPECT_TRUE(offered(source).contains(parts));
}

TEST_F(TransfersTest, AMoveEndsABackupInsteadOfWaitingForIt) {
  work("type: BACKUP");
  start();
  EXPECT_FALSE(find(owner, "w")->kill_requested);
  reach(Transfer::STOPPING);
  EXPECT_TRUE(find(owner, "w")->kill_requested);
}

TEST_F(TransfersTest, ATenantMovesAndCancelsOnlyItsOwn) {
  start();
  auto may = [&](const char* role, const std::string& fields) {
    auto who = std::make_shared<session::Principal>();
    who->set_level(session::Principal::OPERATOR);
    who->set_role(role);
    auto request = request_of(fields);
    return !authorize_request(who, request, bench.state());
  };
  for (const auto& fields :
       words{"start {role: 'db'}", "cancel: '" + id + "'"}) {
    EXPECT_TRUE(may("db", fields));
    EXPECT_FALSE(may("other", fields));
  }
  EXPECT_FALSE(may("db", "start {role: 'db'} drain {}"));
}

TEST_F(TransfersTest, ATenantSeesOnlyItsOwn) {
  start();
  auto authority = std::make_shared<cluster_authority>(
    cluster_key::generate({}), nullptr, authority_settings{});
  for (const std::string role : {"db", "other"}) {
    auto who = std::make_shared<session::Principal>();
    who->set_level(session::Principal::OPERATOR);
    who->set_role(role);
    bench.restart_secure(authority, who);
    auto answer = ask("get_transfers: ''");
    ASSERT_TRUE(answer.has_transfers()) << answer.error().text();
    EXPECT_EQ(answer.transfers().empty(), role == "other");
  }
}

} // namespace

} // namespace agora::test
