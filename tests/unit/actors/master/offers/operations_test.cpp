// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/sharing_fixture.hpp"

namespace agora::test {

namespace {

class OperationsTest : public SharingTest {
protected:
  static constexpr auto machine = "cpus:4;disk:100;mem:1024";

  void create(const resources& what) {
    accept(db, {make_operation(operation::RESERVE, reserved("db", "disk:30")),
                make_operation(operation::CREATE, what)});
  }

  static auto one_with(const std::string& text) {
    return testing::ElementsAre(testing::HasSubstr(text));
  }

  peer agent = attach("a1", machine);
  peer db = subscribe({"", {"db"}, 600, true, {capability::SHARED_RESOURCES}});
};

TEST_F(OperationsTest, ReserveCreateAndLaunchInOneAcceptAreOneEntry) {
  bench.hold_log = true;
  accept(db, {named("r", operation::RESERVE, reserved("db", "cpus:1;disk:10")),
              named("c", operation::CREATE, volume("v")),
              launching("t", agent, reserved("db", "cpus:1"), volume("v"))});
  EXPECT_EQ(bench.uncommitted(), 1U);
  EXPECT_EQ(outcomes(db), words{});
  bench.commit_all();
  EXPECT_EQ(outcomes(db), (words{"r FINISHED", "c FINISHED"}));
  EXPECT_EQ(text(last_outcome.converted_resources()), "disk(db dynamic)[v]:10");
  EXPECT_EQ(orders(agent), words{"run t"});
  EXPECT_EQ(text(offer_of(db).resources()), "cpus:3;disk:90;mem:1024");
}

TEST_F(OperationsTest, ALaunchCannotUseWhatALaterOperationMakes) {
  accept(db, {launching("t", agent, reserved("db", "cpus:1")),
              named("r", operation::RESERVE, reserved("db", "cpus:1"))});
  EXPECT_EQ(states(db), words{"t TASK_ERROR"});
  EXPECT_EQ(outcomes(db), words{"r FINISHED"});
}

TEST_F(OperationsTest, WrongOperationsAreAnsweredAndChangeNothing) {
  for (const auto& [what, why] : std::vector<std::pair<operation, std::string>>{
         {named("x", operation::RESERVE, reserved("db", "cpus:5")),
          "5 needed, 4 available"},
         {named("x", operation::RESERVE, reserved("web", "cpus:1")),
          "the offer's role"},
         {named("x", operation::RESERVE, amount_of("cpus(db):1")),
          "not dynamically reserved"},
         {named("x", operation::UNRESERVE, reserved("db", "cpus:1")),
          "offers lack"},
         {named("x", operation::CREATE, volume("v")), "offers lack"},
         {named("x/y", operation::RESERVE, reserved("db", "cpus:1")),
          "operation id"},
       }) {
    accept(db, {what});
    EXPECT_THAT(outcomes(db), one_with(why));
    EXPECT_EQ(last_outcome.state(), v1::OPERATION_ERROR);
    bench.advance(6s);
  }
  accept(db, {make_operation(operation::RESERVE, reserved("db", "cpus:5"))});
  EXPECT_EQ(bench.take_refused(db.session).size(), 1U) << "it has no id";
  EXPECT_EQ(total(agent), machine);
}

TEST_F(SharingTest, AVolumeCannotGrowIntoTheRoomOfRetainedOnes) {
  auto root = subscribe();
  bench.call(root.session, call_of(call::SUPPRESS, root.id));
  auto tenant = call_of(call::SET_CHILD, root.id);
  auto& child = *tenant.mutable_set_child()->mutable_child();
  child.set_name("db");
  child.set_role("db");
  (*child.mutable_tenancy()->mutable_limits())["disk"] = 30;
  bench.call(root.session, tenant);
  auto agent = attach("a1", "cpus:4;disk:100;mem:1024");
  EXPECT_EQ(change(agent, operation::RESERVE, reserved("db", "disk:30")), "");
  EXPECT_EQ(change(agent, operation::CREATE, volume("v")), "");
  session::AgentMessage message;
  auto& retained = *message.mutable_unrequested_disk()->add_uses();
  retained.set_role("db");
  retained.set_retained("1");
  retained.set_bytes(20U << 20U);
  bench.from_agent(agent.session, message);
  operation grow;
  grow.set_type(operation::GROW_VOLUME);
  grow.mutable_id()->set_value("g");
  *grow.mutable_grow_volume()->mutable_volume()
    = resources_to_wire(volume("v"))[0];
  *grow.mutable_grow_volume()->mutable_addition()
    = resources_to_wire(reserved("db", "disk:20"))[0];
  auto db = subscribe({"", {"db"}});
  accept(db, {grow});
  EXPECT_THAT(outcomes(db),
              testing::ElementsAre(testing::HasSubstr("volume purge")));
}

TEST_F(OperationsTest, TheDataOfAnOwnedAppIsNotPurgedWhileItMayBeMoving) {
  create(volume("v"));
  auto launch = launching("t", agent, amount_of("cpus:1"), volume("v"));
  auto& task = *launch.mutable_launch()->mutable_task_infos(0);
  auto& label = *task.mutable_labels()->add_labels();
  label.set_key("agora.owner");
  label.set_value("keeper");
  bench.advance(6s);
  accept(db, {launch});
  report(agent, db, "t", v1::TASK_KILLED, "end");
  bench.call(db.session, acknowledge_call(db.id, news(db).back()));
  ASSERT_EQ(change(agent, operation::DESTROY, volume("v")), "");
  session::AgentMessage message;
  auto& retained = *message.mutable_unrequested_disk()->add_uses();
  retained.set_role("db");
  retained.set_retained("1");
  retained.set_volume("v");
  bench.from_agent(agent.session, message);
  auto purge = "purge_retained {role: 'db' names: '" + agent.id + "/1'}";
  EXPECT_THAT(error_of(purge), testing::HasSubstr("keeper may still be"));
  bench.advance(31min);
  EXPECT_EQ(error_of(purge), "");
}

TEST_F(OperationsTest, OnlyDiskBecomesAVolume) {

  auto create = make_operation(operation::CREATE, volume("v"));
  auto& wrong = *create.mutable_create()->mutable_volumes(0);
  auto disk = wrong.disk();
  wrong = resources_to_wire(reserved("db", "ports:[1-2]"))[0];
  *wrong.mutable_disk() = disk;
  EXPECT_FALSE(conversion_of(create));
}

TEST_F(OperationsTest, AnAgentMustHaveRoomForItsTasksBesideItsReservations) {
  EXPECT_EQ(change(agent, operation::RESERVE, reserved("other", "cpus:2")), "");
  accept(db, {launching("t", agent, amount_of("cpus:2"))});
  auto held = held_task(db.id, "t", v1::TASK_RUNNING);
  *held.mutable_info()->mutable_resources()
    = resources_to_wire(amount_of("cpus:2"));
  auto request = attach_message("a1", 2, "cpus:3;mem:1024;disk:100");
  *request.mutable_attach()->add_tasks() = held;
  bench.restart();
  auto session = bench.open();
  bench.from_agent(session, request);
  EXPECT_THAT(bench.take_agent(session).at(0).refused().text(),
              testing::HasSubstr("cpus"));
}

TEST_F(OperationsTest, AStatusIsSentAgainUntilItIsAcknowledged) {
  auto reconcile = call_of(call::RECONCILE_OPERATIONS, db.id);
  reconcile.mutable_reconcile_operations()
    ->add_operations()
    ->mutable_operation_id()
    ->set_value("r");
  bench.hold_log = true;
  accept(db, {named("r", operation::RESERVE, reserved("db", "cpus:1"))});
  bench.call(db.session, reconcile);
  EXPECT_EQ(outcomes(db), words{"r PENDING"});
  bench.hold_log = false;
  bench.restart(1);
  db = subscribe({db.id, {"db"}, 600});
  EXPECT_EQ(outcomes(db), words{"r FINISHED"});
  auto acknowledge = call_of(call::ACKNOWLEDGE_OPERATION_STATUS, db.id);
  acknowledge.mutable_acknowledge_operation_status()->set_uuid(
    last_outcome.uuid().value());
  acknowledge.mutable_acknowledge_operation_status()
    ->mutable_operation_id()
    ->set_value("r");
  for (const auto& what : {reconcile, acknowledge, reconcile})
    bench.call(db.session, what);
  EXPECT_EQ(outcomes(db), (words{"r FINISHED", "r UNKNOWN"}));
}

TEST_F(OperationsTest, VolumesOutliveFrameworksLeadersAndAgentRestarts) {
  create(volume("v"));
  auto before = total(agent);
  bench.call(db.session, call_of(call::TEARDOWN, db.id));
  bench.restart();
  agent = attach("a1", machine, 2);
  EXPECT_EQ(total(agent), before);
  EXPECT_EQ(text(offer_of(subscribe({"", {"db"}})).resources()), before);
  told.clear();
  attach("a1", "cpus:4;disk:29", 3);
  EXPECT_THAT(told.at(0).refused().text(),
              testing::HasSubstr("disk: 30 reserved, 29 available"));
}

TEST_F(OperationsTest, WhatIsInUseCannotBeUnreservedOrDestroyed) {
  create(volume("v"));
  accept(db, {launching("t", agent, reserved("db", "disk:15"), volume("v"))});
  auto before = total(agent);
  EXPECT_EQ(
    change(agent, operation::DESTROY, volume("v")),
    "volume v is mounted by t; to shrink or destroy it, stop that first");
  EXPECT_THAT(
    change(agent, operation::UNRESERVE, reserved("db", "disk:6")),
    testing::HasSubstr("use it: disk(db dynamic): 6 needed, 5 available"));
  EXPECT_THAT(change(agent, operation::UNRESERVE, volume("v")),
              testing::HasSubstr("destroy it first"));
  EXPECT_THAT(change(agent, operation::CREATE, volume("v", false, 5)),
              testing::HasSubstr("exists on this agent"));
  EXPECT_EQ(total(agent), before);
  EXPECT_EQ(offers_of(db).size(), 1U) << "a refused request rescinds nothing";
}

TEST_F(OperationsTest, ASharedVolumeServesSeveralTasksUntilTheLastHasEnded) {
  auto shared = volume("v", true);
  create(shared);
  accept(db, {launching("t1", agent, amount_of("cpus:1"), shared),
              named("d", operation::DESTROY, shared)});
  EXPECT_THAT(outcomes(db), one_with("a task of this call mounts"));
  accept(db, {launching("t2", agent, amount_of("cpus:1"), shared)});
  EXPECT_EQ(orders(agent), (words{"run t1", "run t2"}));
  report(agent, db, "t1", v1::TASK_FINISHED, "u1");
  EXPECT_THAT(change(agent, operation::DESTROY, shared),
              testing::StartsWith("volume v is mounted by t2;"));
  report(agent, db, "t2", v1::TASK_FINISHED, "u2");
  EXPECT_EQ(change(agent, operation::DESTROY, shared), "");
}

TEST_F(OperationsTest, AnAgentThatWasAwayRemovesWhatWasDestroyed) {
  create(volume("v"));
  bench.lose(agent.session);
  EXPECT_EQ(change(agent, operation::DESTROY, volume("v")), "");
  bench.restart();
  told.clear();
  agent = attach("a1", machine);
  session::AgentMessage removed;
  *removed.mutable_volume_removed() = told.back().remove_volume();
  EXPECT_EQ(told_at_attach(), (words{"attached", "remove v"}));
  EXPECT_THAT(change(agent, operation::CREATE, volume("v")),
              testing::HasSubstr("has yet to remove its data"));
  bench.from_agent(agent.session, removed);
  EXPECT_EQ(change(agent, operation::CREATE, volume("v")), "");
}

TEST_F(OperationsTest, RestoreIsRefusedUntilTheAgentHasRetainedTheData) {
  create(volume("v"));
  EXPECT_THAT(change(agent, operation::RETAIN, volume("v")),
              testing::HasSubstr("only a framework"));
  accept(db, {make_operation(operation::RETAIN, volume("v"))});
  bench.lose(agent.session);
  agent = attach("a1", machine);
  session::AgentMessage moved;
  *moved.mutable_volume_removed() = told.back().move_volume();
  EXPECT_NE(moved.volume_removed().owner(), "");
  accept(db, {named("r", operation::RESTORE, volume("v"))});
  EXPECT_THAT(outcomes(db), one_with("has yet to remove its data"));
  bench.from_agent(agent.session, moved);
  bench.advance(6s);
  accept(db, {named("r", operation::RESTORE, volume("v"))});
  EXPECT_EQ(outcomes(db), words{"r FINISHED"});
}

TEST_F(OperationsTest, AGrowthWaitsUntilTheAgentHasRestoredTheData) {
  create(volume("v"));
  accept(db, {make_operation(operation::RETAIN, volume("v"))});
  bench.lose(agent.session);
  agent = attach("a1", machine);
  session::AgentMessage moved;
  *moved.mutable_volume_removed() = told.back().move_volume();
  bench.from_agent(agent.session, moved);
  bench.advance(6s);
  accept(db, {make_operation(operation::RESTORE, volume("v"))});

  v1::scheduler::Call request;
  request.set_type(v1::scheduler::Call::GROW_VOLUME);
  request.mutable_framework_id()->set_value(db.id);
  auto& grow = *request.mutable_grow_volume();
  grow.mutable_agent_id()->set_value(agent.id);
  grow.set_role("db");
  grow.set_persistence_id("v");
  grow.set_size(20);
  bench.call(db.session, request);
  read(db.session);
  const auto& events = all_events[db.session];
  auto answer = std::ranges::find(events, event::VOLUME_GROWN, &event::type);
  ASSERT_NE(answer, events.end());
  EXPECT_TRUE(answer->volume_grown().is_transient())
    << answer->volume_grown().error();
}

TEST_F(OperationsTest, AnOperatorsChangeFollowsALaunchThatIsInFlight) {
  bench.hold_log = true;
  launch(db, "t", "cpus:3");
  change(agent, operation::RESERVE, reserved("web", "cpus:2"));
  change(agent, operation::RESERVE, reserved("web", "cpus:1"));
  EXPECT_TRUE(offers_of(db).empty());
  bench.commit_all();
  EXPECT_EQ(total(agent), "cpus:3;disk:100;mem:1024;cpus(web dynamic):1");
  EXPECT_EQ(text(offer_of(db).resources()), "disk:100;mem:1024");
}

TEST_F(OperationsTest, RefinedReservationsNeedTheCapability) {
  EXPECT_EQ(change(agent, operation::RESERVE, reserved("eng", "cpus:4")), "");
  auto refined
    = *reserved("eng", "cpus:1").retagged([](const resource_tag& tag) {
        return tag.refined({"eng/x"});
      });
  EXPECT_EQ(change(agent, operation::RESERVE, refined), "");
  auto old = subscribe({"", {"eng/x"}});
  auto offer = offer_of(old);
  EXPECT_EQ(text(offer.resources()), "cpus(eng dynamic):3");
  EXPECT_TRUE(offer.resources(0).has_reservation());
  offer = offer_of(
    subscribe({"", {"eng/x"}, 0, true, {capability::RESERVATION_REFINEMENT}}));
  EXPECT_EQ(offer.resources(0).reservations_size(), 2);
}

TEST_F(SharingTest, AdmitsAnAgentWithAPathDisk) {
  EXPECT_EQ(total(attach("a1", "cpus:1;disk[PATH:/p]:5")),
            "cpus:1;disk[PATH:/p]:5");
}

TEST_F(SharingTest, LaunchesATaskWithAReadOnlyVolume) {
  auto agent = attach("a1", "cpus:1;disk:10");
  change(agent, operation::RESERVE, reserved("db", "disk:10"));
  change(agent, operation::CREATE, volume("v"));
  auto db = subscribe({"", {"db"}});
  auto reader = launching("t", agent, amount_of("cpus:1"), volume("v"));
  reader.mutable_launch()
    ->mutable_task_infos(0)
    ->mutable_resources(1)
    ->mutable_disk()
    ->mutable_volume()
    ->set_mode(v1::Volume::RO);
  accept(db, {reader});
  EXPECT_EQ(orders(agent), words{"run t"});
}

} // namespace

} // namespace agora::test
