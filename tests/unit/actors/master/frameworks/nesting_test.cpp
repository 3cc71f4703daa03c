// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/state/framework_reports.hpp"
#include "runtime/validation/claimed_networks.hpp"
#include "tests/unit/actors/master/sharing_fixture.hpp"

namespace agora::test {

namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class NestingTest : public SharingTest {
protected:
  NestingTest() : agent(attach("a1", "cpus:10;mem:10000")), root(subscribe()) {
    send(root, "type: SUPPRESS");
    for (const auto& offer : offers_of(root))
      decline(root, offer);
  }

  /// @param what In Protobuf's text format.
  /// @returns the error of its CHILD_RESULT.
  std::string send(const peer& from, const std::string& what) {
    call parsed;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(what, &parsed));
    bench.call(from.session, parsed);
    read(from.session);
    const auto& got = all_events[from.session];
    auto last = std::find_if(got.rbegin(), got.rend(),
                             std::mem_fn(&event::has_child_result));
    return last != got.rend() ? last->child_result().error() : "no result";
  }

  static std::string cpus(const std::string& field, double amount) {
    return field + " {key: 'cpus' value: " + std::to_string(amount) + "} ";
  }

  /// Its scheduler has 1 cpu.
  std::string set_child(const peer& parent, const std::string& name,
                        const std::string& role, const std::string& more = {}) {
    return send(parent, "type: SET_CHILD set_child {child {name: '" + name
                          + "' role: '" + role + "' "
                          + cpus("scheduler_resources", 1) + more + "}}");
  }

  const framework_record& child(const peer& parent, const std::string& name) {
    return *bench.state()
              .find_framework(framework_id{parent.id})
              ->children.at(name);
  }

  void use_role(const peer& who, const std::string& role) {
    auto update = call_of(call::UPDATE_FRAMEWORK, who.id);
    *update.mutable_update_framework()->mutable_framework_info()
      = subscribe_call({.id = who.id, .roles = {role}})
          .subscribe()
          .framework_info();
    bench.call(who.session, update);
    for (const auto& offer : offers_of(who))
      if (offer.allocation_info().role() != role)
        decline(who, offer);
  }

  void launch_scheduler(const std::string& name, const std::string& task) {
    use_role(root, child(root, name).lineage->scheduler_role());
    send(root, "type: REVIVE");
    std::vector<operation> launches{
      launching(task, agent, amount_of("cpus:1;mem:64"))};
    accept(root, launches);
    ASSERT_NE(find(root, task), nullptr);
    use_role(root, "*");
    send(root, "type: SUPPRESS");
    for (const auto& offer : offers_of(root))
      decline(root, offer);
  }

  /// The id is empty if it is refused.
  peer join(const framework_record& as, const std::string& task = {},
            const std::string& role = {}) {
    auto what = subscribe_call(
      {.id = as.id.text(),
       .roles = {role.empty() ? as.lineage->declaration().role() : role}});
    what.mutable_subscribe()->mutable_scheduler_task()->set_value(task);
    peer made{bench.open(), as.id.text()};
    bench.call(made.session, what);
    read(made.session);
    return bench.is_open(made.session) ? made : peer{};
  }

  /// "NAME STATE" of each framework that was reported since the last call.
  words reports(const peer& to) {
    read(to.session);
    words all;
    for (const auto& got : std::exchange(all_events[to.session], {})) {
      for (const auto& one : got.frameworks().frameworks())
        all.push_back(one.lineage().path() + " "
                      + v1::FrameworkStatus::State_Name(one.state()));
      for (const auto& one : got.frameworks().tasks())
        all.push_back(
          one.task_id().value()
          + (one.ended() ? " ended" : " " + one.discovery().name()));
    }
    return all;
  }

  peer agent;
  peer root;
};

TEST_F(NestingTest, ChildKeepsItsIdAndItsQuotaUnderANewLeader) {
  auto tenancy = "tenancy {" + cpus("limits", 4) + " weight: 2}";
  ASSERT_EQ(set_child(root, "a", "a", tenancy), "");
  auto id = child(root, "a").id;
  bench.restart();
  attach("a1", "cpus:10;mem:10000");
  root = subscribe({.id = root.id});
  EXPECT_EQ(set_child(root, "a", "a", tenancy), "");
  EXPECT_EQ(child(root, "a").id, id);
  EXPECT_EQ(bench.state().roles().at("a").limits.at("cpus"), 4000);
  EXPECT_TRUE(bench.state().roles().at("a/_scheduler").is_for_scheduler);
  EXPECT_THAT(error_of("set_quota {role: 'a'}"),
              HasSubstr("agora tenant update a"));
}

TEST_F(NestingTest, RefusesWhatDoesNotFitTheTree) {
  ASSERT_EQ(
    set_child(root, "a", "a", "tenancy {" + cpus("guarantees", 4) + "}"), "");
  ASSERT_EQ(set_child(root, "b", "b", "tenancy {}"), "");
  auto a = join(child(root, "a"));
  auto b = join(child(root, "b"));
  auto frameworks = bench.state().framework_count();
  EXPECT_THAT(set_child(a, "x", "b/x"),
              HasSubstr("not below its parent's role a"));
  EXPECT_THAT(set_child(a, "x", "a", "tenancy {}"), HasSubstr("not below"));
  EXPECT_THAT(
    set_child(a, "x", "a/x", "tenancy {" + cpus("guarantees", 3.5) + "}"),
    HasSubstr("would exceed its own by cpus:0.5"));
  EXPECT_THAT(
    set_child(b, "x", "b/x", "tenancy {" + cpus("guarantees", 2) + "}"),
    HasSubstr("has no guarantee"));
  EXPECT_THAT(set_child(root, "c", "a/c"),
              HasSubstr("overlaps the role of framework a"));
  EXPECT_THAT(set_child(root, "a", "other", "tenancy {}"),
              HasSubstr("cannot change its role"));
  EXPECT_THAT(set_child(subscribe(), "a", "z"),
              HasSubstr("has the name a already"));
  EXPECT_THAT(
    set_child(root, "c", "c", "tenancy {" + cpus("guarantees", 6) + "}"),
    HasSubstr("exceed the cluster"));
  EXPECT_EQ(bench.state().framework_count(), frameworks + 1);
  EXPECT_EQ(join(child(root, "a"), "", "b").id, "");
  EXPECT_EQ(join(child(root, "a"), "", "a/_scheduler").id, "");
}

TEST_F(NestingTest, NestsEightLevelsDeep) {
  auto parent = root;
  for (int level = 1; level <= 8; ++level) {
    ASSERT_EQ(set_child(parent, "x", "deep"), "");
    parent = join(child(parent, "x"));
  }
  EXPECT_THAT(set_child(parent, "x", "deep"), HasSubstr("at most 8 levels"));
}

TEST_F(NestingTest, RoomForTheSchedulerIsHeldBackWithinTheLimit) {
  ASSERT_EQ(set_child(root, "a", "a", "tenancy {" + cpus("limits", 4) + "}"),
            "");
  auto a = join(child(root, "a"));
  EXPECT_EQ(resources_from_wire(offer_of(a).resources())->cpus().milli(), 3000);
  launch(a, "full", "cpus:3;mem:64");
  EXPECT_THAT(set_child(a, "x", "a/x"),
              HasSubstr("role a would be cpus:1 above its limit"));
  // Even a tenant that is forced above its limit gets its scheduler.
  ASSERT_EQ(
    send(root,
         "type: SET_CHILD set_child {force: true child {name: 'a' role: 'a' "
           + cpus("scheduler_resources", 1) + "tenancy {" + cpus("limits", 2)
           + "}}}"),
    "");
  launch_scheduler("a", "first");
  EXPECT_TRUE(offers_of(a).empty());
}

TEST_F(NestingTest, FullTenantGetsASchedulerWhileTheOldOneDoesNotEnd) {
  ASSERT_EQ(set_child(root, "a", "a", "tenancy {" + cpus("limits", 1) + "}"),
            "");
  launch_scheduler("a", "old");

  use_role(root, "a/_scheduler");
  send(root, "type: REVIVE");
  EXPECT_TRUE(offers_of(root).empty());
  send(root, "type: KILL kill {task_id {value: 'old'}}");
  EXPECT_EQ(resources_from_wire(offer_of(root).resources())->cpus().milli(),
            1000);
}

TEST_F(NestingTest, CallsOfAParentTakeEffectInOrder) {
  session::SchedulerToMaster body;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
    "calls {type: SET_CHILD set_child {child {name: 'a' role: 'a'}}}"
    "calls {type: REMOVE_CHILD remove_child {name: 'a'}}"
    "calls {type: SET_CHILD set_child {child {name: 'a' role: 'b'}}}",
    &body));
  bench.from_scheduler(root.session, body);
  EXPECT_EQ(child(root, "a").lineage->declaration().role(), "b");
}

TEST_F(NestingTest, OlderAndKilledSchedulersAreFenced) {
  ASSERT_EQ(set_child(root, "a", "a"), "");
  launch_scheduler("a", "old");
  launch_scheduler("a", "new");
  const auto& a = child(root, "a");
  ASSERT_NE(join(a, "new").id, "");
  EXPECT_EQ(join(a, "old").id, "");
  EXPECT_EQ(join(a, "unknown").id, "");
  EXPECT_EQ(join(a).id, "");
  send(root, "type: KILL kill {task_id {value: 'new'}}");
  EXPECT_EQ(join(a, "new").id, "");
  EXPECT_THAT(errors,
              testing::IsSupersetOf({HasSubstr("a newer one has subscribed"),
                                     HasSubstr("is being killed")}));
  EXPECT_EQ(ask("get_frameworks {}").frameworks().frameworks(1).restarts(), 1U);
}

TEST_F(NestingTest, ParentHearsOfASilentSchedulerAndNoTimeoutEndsEither) {
  send(root, "type: WATCH_FRAMEWORKS");
  ASSERT_EQ(set_child(root, "a", "a"), "");
  launch_scheduler("a", "first");
  auto a = join(child(root, "a"), "first");
  launch(a, "work");
  session::SchedulerToMaster beat;
  beat.set_heartbeat(true);
  for (int i = 0; i < 5; ++i) {
    bench.advance(4s);
    bench.from_scheduler(a.session, beat);
  }
  EXPECT_THAT(reports(root), ElementsAre("a STARTING", "a CONNECTED"));
  bench.advance(7s);
  EXPECT_THAT(reports(root), ElementsAre("a DISCONNECTED"));
  // Both have a failover timeout of zero.
  bench.lose(root.session);
  bench.advance(24h);
  EXPECT_NE(find(a, "work"), nullptr);
  EXPECT_NE(find(root, "first"), nullptr);
}

TEST_F(NestingTest, ParentEndsOnlyRecursivelyAndTakesItsQuotaAlong) {
  ASSERT_EQ(set_child(root, "a", "a", "tenancy {" + cpus("limits", 4) + "}"),
            "");
  auto a = join(child(root, "a"));
  ASSERT_EQ(set_child(a, "x", "a/x", "tenancy {weight: 3}"), "");
  EXPECT_THAT(send(root, "type: REMOVE_CHILD remove_child {name: 'a'}"),
              HasSubstr("--recursive"));
  EXPECT_THAT(
    error_of("teardown_framework {framework_id {value: '" + root.id + "'}}"),
    HasSubstr("--recursive"));
  send(a, "type: TEARDOWN");
  EXPECT_EQ(bench.state().framework_count(), 3U);
  EXPECT_EQ(
    send(root, "type: REMOVE_CHILD remove_child {name: 'a' recursive: true}"),
    "");
  EXPECT_EQ(bench.state().framework_count(), 1U);
  EXPECT_TRUE(bench.state().roles().empty());
}

TEST_F(NestingTest, WatchReportsPlacementsIfAsked) {
  auto other = subscribe();
  auto announced = command_task("announced", "");
  announced.mutable_discovery()->set_visibility(v1::DiscoveryInfo::CLUSTER);
  launch(other, {announced, command_task("plain", "")});
  send(root, "type: WATCH_FRAMEWORKS watch_frameworks {whole_cluster: true "
             "with_placements: true}");
  report(agent, other, "announced", v1::TASK_RUNNING, "u1");
  report(agent, other, "announced", v1::TASK_FAILED, "u2");
  read(root.session);
  v1::Placements all;
  for (const auto& event : all_events[root.session])
    all.MergeFrom(event.frameworks().placements());
  ASSERT_EQ(all.agents_size(), 1);
  ASSERT_EQ(all.tasks_size(), 2);
  EXPECT_EQ(all.tasks(0).hostname(), all.agents(0).hostname());
  EXPECT_FALSE(all.tasks(1).has_hostname());
}

v1::scheduler::Call placement_watch() {
  v1::scheduler::Call made;
  made.set_type(v1::scheduler::Call::WATCH_FRAMEWORKS);
  made.mutable_watch_frameworks()->set_whole_cluster(true);
  made.mutable_watch_frameworks()->set_with_placements(true);
  return made;
}

TEST(BalancerWatch, IsNotForTenantsAndAllowsNoSubscription) {
  using session::Principal;
  master_settings settings;
  settings.authority = std::make_shared<cluster_authority>(
    cluster_key::generate({}), nullptr, authority_settings{});
  master_bench bench{settings};
  auto allows
    = [&](Principal::Level level, const char* role, const auto& what) {
        auto who = std::make_shared<Principal>();
        who->set_level(level);
        who->set_role(role);
        auto number = bench.open();
        bench.machine().session_opened(number, who);
        bench.call(number, what);
        return bench.is_open(number);
      };
  EXPECT_TRUE(allows(Principal::BALANCER, "", placement_watch()));
  EXPECT_FALSE(allows(Principal::BALANCER, "a", placement_watch()));
  EXPECT_FALSE(allows(Principal::OPERATOR, "a", placement_watch()));
  EXPECT_FALSE(allows(Principal::BALANCER, "", subscribe_call()));
}

TEST_F(NestingTest, ABalancerWatchesPlacementsWithoutAFramework) {
  auto other = subscribe();
  auto announced = command_task("announced", "");
  announced.mutable_discovery()->set_visibility(v1::DiscoveryInfo::CLUSTER);
  launch(other, {announced});
  auto balancer = bench.open();
  bench.call(balancer, placement_watch());
  bench.advance(1s);
  report(agent, other, "announced", v1::TASK_FAILED, "u1");
  read(balancer);
  event::Frameworks all;
  for (const auto& got : all_events[balancer])
    all.MergeFrom(got.frameworks());
  EXPECT_TRUE(all.ends_snapshot());
  EXPECT_TRUE(all.tasks().empty());
  ASSERT_EQ(all.placements().tasks_size(), 2);
  EXPECT_TRUE(all.placements().tasks(0).has_hostname());
  EXPECT_FALSE(all.placements().tasks(1).has_hostname());
}

TEST_F(NestingTest, WatchReportsOnlyTheAddressesThatALaunchAskedFor) {
  auto other = subscribe();
  std::vector both{command_task("joined", ""), command_task("claims", "")};
  for (auto& task : both) {
    task.mutable_discovery()->set_visibility(v1::DiscoveryInfo::CLUSTER);
    task.mutable_container()->set_type(v1::ContainerInfo::MESOS);
  }
  both[0].mutable_container()->add_network_infos()->set_name("dev");
  launch(other, both);
  send(root, "type: WATCH_FRAMEWORKS watch_frameworks {whole_cluster: true "
             "with_placements: true}");
  for (const std::string name : {"joined", "claims"}) {
    auto runs = status_message(other.id, name, v1::TASK_RUNNING, name);
    auto& news = *runs.mutable_statuses()->mutable_entries(0)->mutable_status();
    auto& network = *news.mutable_container_status()->add_network_infos();
    network.set_name("dev");
    network.add_ip_addresses()->set_ip_address("10.1.0.2");
    bench.from_agent(agent.session, runs);
    read(root.session);
    const auto& last = all_events[root.session].back().frameworks();
    ASSERT_FALSE(last.tasks().empty() || last.placements().tasks().empty());
    EXPECT_EQ(last.tasks().rbegin()->has_address(), name == "joined");
    EXPECT_EQ(last.placements().tasks().rbegin()->addresses().empty(),
              name == "claims");
  }
}

TEST_F(NestingTest, AnAdoptedGroupTaskHasNoAddressThatItsExecutorClaims) {
  auto other = subscribe();
  bench.may_be_overdrawn = true;
  for (const std::string name : {"joined", "claims"}) {
    auto hello = attach_message(name, 1, "cpus:4;mem:1024");
    auto& held = *hello.mutable_attach()->add_tasks()
      = held_task(other.id, name, v1::TASK_RUNNING);
    held.mutable_executor_id()->set_value("group");
    auto number = bench.open();
    bench.from_agent(number, hello);
    session::ToolRequest request;
    auto& orphan = *request.mutable_resolve_orphan();
    *orphan.mutable_agent_id()
      = bench.take_agent(number).at(0).attached().agent_id();
    *orphan.mutable_framework_id() = held.framework_id();
    *orphan.mutable_task_id() = held.task_id();
    orphan.set_decision(session::ResolveOrphan::ADOPT);
    ASSERT_TRUE(bench.ask(request).has_done());
    auto runs = status_message(other.id, name, v1::TASK_RUNNING, name);
    auto& news = *runs.mutable_statuses()->mutable_entries(0)->mutable_status();
    auto& network = *news.mutable_container_status()->add_network_infos();
    network.add_ip_addresses()->set_ip_address("10.1.0.3");
    network.set_name("blue");
    if (name == "claims")
      mark_claimed_networks(news);
    bench.from_agent(number, runs);
    const auto& task = *find(other, name);
    EXPECT_TRUE(has_named_address(task.latest_status())) << name;
    EXPECT_EQ(describe_placement(task).has_value(), name == "joined") << name;
  }
}

TEST_F(NestingTest, ATenantLearnsThatItMayJoinNoNetwork) {
  ASSERT_EQ(set_child(root, "shop", "shop", "tenancy {}"), "");
  launch_scheduler("shop", "s1");
  auto shop = join(child(root, "shop"), "s1");
  send(shop, "type: WATCH_FRAMEWORKS watch_frameworks {}");
  v1::NetworkGrants all;
  for (const auto& got : all_events[shop.session])
    all.MergeFrom(got.frameworks().network_grants());
  EXPECT_EQ(all.ShortDebugString(), R"(items { role: "shop" })");
}

TEST_F(NestingTest, WatchOfTheClusterReportsTasksWithDiscoveryInfo) {
  auto other = subscribe();
  auto announced = command_task("announced", "");
  announced.mutable_discovery()->set_visibility(v1::DiscoveryInfo::CLUSTER);
  launch(other, {announced, command_task("plain", "")});
  send(root, "type: WATCH_FRAMEWORKS watch_frameworks {whole_cluster: true}");
  EXPECT_THAT(reports(root),
              ElementsAre(" CONNECTED", " CONNECTED", "announced announced"));
  report(agent, other, "plain", v1::TASK_FAILED, "u1");
  report(agent, other, "announced", v1::TASK_FAILED, "u2");
  EXPECT_THAT(reports(root), ElementsAre("announced ended"));
  decline(other, offers_of(other).at(0));
  bench.advance(1s);
  read(root.session);
  const auto& counts = all_events[root.session]
                         .back()
                         .frameworks()
                         .frameworks()
                         .rbegin()
                         ->counts();
  EXPECT_EQ(counts.task_failures(), 2U);
  EXPECT_EQ(counts.offers_declined(), 1U);
}

} // namespace

} // namespace agora::test
