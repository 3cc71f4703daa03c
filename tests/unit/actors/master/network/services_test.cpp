// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/network/network_fixture.hpp"

namespace agora::test {

namespace {

/// /db has the ready instances t1 and t2 on `server`; `client` runs /web.
class NetworkServiceTest : public ClusterNetworkTest {
protected:
  NetworkServiceTest() {
    configure();
    server = join("server", {{"", "/db"}});
    client = join("client", {{"", "/web"}});
    put_service(root, "/db");
    put_instance(root, "t1", "READY");
    put_instance(root, "t2", "READY");
    first = run(root, server, "t1");
    run(root, server, "t2");
  }

  const network::Service& db() {
    return hear(client).services.at({"", "/db"});
  }

  /// A + for each ready instance, and a - for each other.
  std::string readiness() {
    std::string marks;
    for (const auto& one : db().instances())
      marks += one.is_ready() ? '+' : '-';
    return marks;
  }

  words drained() {
    read(root.session);
    words all;
    for (const auto& got : std::exchange(all_events[root.session], {}))
      for (const auto& task : got.drained())
        all.push_back(task.value());
    return all;
  }

  void report_idle(network_agent& agent) {
    tell(agent, "idle: " + std::to_string(first));
  }

  network_agent server;
  network_agent client;
  uint32_t first = 0;
};

TEST_F(NetworkServiceTest, FollowsTasksWhileTheirSchedulerIsAway) {
  bench.lose(root.session);
  EXPECT_EQ(readiness(), "++");
  set_status(root, server, "t1", "healthy: false");
  EXPECT_EQ(readiness(), "-+");
  ask("kill_task {framework_id {value: '" + root.id
      + "'} task_id {value: 't2'}}");
  EXPECT_EQ(readiness(), "--");
  set_status(root, server, "t2", "state: TASK_KILLED");
  EXPECT_EQ(readiness(), "-");
}

TEST_F(NetworkServiceTest, APrimaryBringsASecondAddress) {
  put_service(root, "/db", "has_primary: true replicas_address: 1");
  store(root, "service/db:upgrade-the-masters-for-primary", "1");
  put_instance(root, "t1", "READY role: CLAIMANT");
  put_instance(root, "t2", "NOT_READY role: REPLICA");
  EXPECT_EQ(readiness(), "+-");
  EXPECT_EQ(db().record().replicas_address(),
            network::address_plan{*table().settings()}.virtual_address(
              table().number_of({"", "replicas:/db"})));
  EXPECT_EQ(db().instances(1).role(), network::InstanceRecord::REPLICA);
  set_status(root, server, "t2", "healthy: false");
  EXPECT_FALSE(db().instances(1).has_role());
  ASSERT_EQ(overview().services_size(), 1);
  EXPECT_EQ(overview().services(0).warnings_size(), 0);
}

TEST_F(NetworkServiceTest, AnUnreachableTaskStays) {
  bench.lose(server.session);
  bench.advance(1h);
  ASSERT_EQ(record(server).state, cluster::AGENT_UNREACHABLE);
  EXPECT_EQ(readiness(), "++");
}

TEST_F(NetworkServiceTest, IgnoresAnAddressThatIsOnlyClaimed) {
  launch_joined(root, server, "host", "");
  launch_joined(root, client, "elsewhere");
  set_status(root, server, "host", at_address(first + 9));
  set_status(root, client, "elsewhere", at_address(first + 8));
  put_instance(root, "host", "READY");
  put_instance(root, "elsewhere", "READY");
  EXPECT_EQ(readiness(), "++");
}

TEST_F(NetworkServiceTest, AnUnreadablePolicyAdmitsNobody) {
  for (const auto* bytes : {"\xff", "\x0a\x03\x0a\x01?"}) {
    store(root, "service/db", bytes);
    EXPECT_TRUE(hear(client).services.empty());
    EXPECT_EQ(hear(server).services.size(), 1U);
    EXPECT_EQ(overview().services(0).warnings_size(), 1);
  }
}

TEST_F(NetworkServiceTest, AnInvalidRecordAdmitsNobody) {
  for (const auto* text :
       {"vips {port: 1}", "vips {name: 'a'}", "vips {name: 'a' port: 65536}",
        "vips {name: 'a b' port: 1}", "vips {address: 0x7f000001 port: 1}",
        "vips {address: 0x0ad80001 port: 1}", "canary_percent: 101"}) {
    put_service(root, "/db", text);
    EXPECT_TRUE(hear(client).services.empty());
    EXPECT_EQ(overview().services(0).warnings_size(), 1) << text;
  }
  put_service(root, "/a b");
  EXPECT_TRUE(hear(client).services.empty());
}

TEST_F(NetworkServiceTest, TheOlderFrameworkHasTheNameUntilItEnds) {
  put_service(scheduler("other"), "/db");
  EXPECT_EQ(readiness(), "++");
  EXPECT_THAT(overview().DebugString(), HasSubstr("several frameworks"));
  auto younger = scheduler("other");
  auto youngest = scheduler("other");
  put_service(youngest, "/x", "canary_percent: 2");
  put_service(younger, "/x", "canary_percent: 1");
  EXPECT_EQ(overview("name: '/x'").services(0).canary_percent(), 1U);
  bench.call(younger.session, call_of(call::TEARDOWN, younger.id));
  EXPECT_EQ(overview("name: '/x'").services(0).canary_percent(), 2U);
}

TEST_F(NetworkServiceTest, ASnapshotWaitsForItsSession) {
  std::string policy = "policy {allow: '*'";
  for (int i = 0; i < 250; ++i)
    policy += " allow: '/" + std::string(1000, 'x') + "'";
  auto bytes = parse<network::ServiceRecord>(policy + "}").SerializeAsString();
  for (int i = 0; i < 36; ++i)
    store(root, "service/s" + std::to_string(i), bytes);
  bench.hold_sessions = true;
  auto late = join("late", {{"", "/web"}});
  EXPECT_EQ(late.snapshots, 0);
  EXPECT_TRUE(late.served.empty());
  bench.drain();
  EXPECT_EQ(hear(late).snapshots, 1);
  EXPECT_EQ(late.services.size(), 37U);
  EXPECT_EQ(late.served.size(), 1U);
}

TEST_F(NetworkServiceTest, ASnapshotMayBeOldUntilTheRestoreIsConfirmed) {
  bench.generation = 2;
  fail_over();
  connect(client);
  tell(client);
  EXPECT_TRUE(client.may_be_old);
  bench.advance(1h);
  EXPECT_EQ(error_of("confirm_restore {}"), "");
  EXPECT_EQ(readiness(), "++");
  EXPECT_FALSE(client.may_be_old);
}

TEST_F(NetworkServiceTest, ARestoreNeverSendsATaskThatOnlyTheBackupHas) {
  bench.generation = 2;
  fail_over();
  connect(client);
  tell(client);
  EXPECT_EQ(readiness(), "");
  bench.hold_log = true;
  server.session = bench.open();
  server.sequence = 0;
  bench.from_agent(server.session,
                   message(server.uid, "cpus:1000;mem:100000", 2,
                           {held_task(root.id, "t2", v1::TASK_RUNNING)}));
  bench.commit();
  tell(server);
  EXPECT_EQ(readiness(), "");
  bench.hold_log = false;
  bench.commit_all();
  EXPECT_EQ(readiness(), "+");
  EXPECT_TRUE(client.may_be_old);
}

TEST_F(NetworkServiceTest, ADrainWaitsForClientsAndThenForConnections) {
  put_instance(root, "t1", "DRAINING");
  report_idle(server);
  EXPECT_TRUE(server.draining.empty());
  tell(client);
  EXPECT_EQ(hear(server).draining, std::vector{first});
  report_idle(client);
  EXPECT_EQ(drained(), words{});
  report_idle(server);
  EXPECT_EQ(drained(), words{"t1"});
  root = scheduler("*", root.id);
  EXPECT_EQ(drained(), words{"t1"});
}

TEST_F(NetworkServiceTest, ANewLeaderWaitsFiveSecondsForASilentAgent) {
  put_instance(root, "t1", "DRAINING");
  fail_over();
  root = scheduler("*", root.id);
  connect(server);
  tell(server);
  tell(server);
  bench.advance(4s);
  EXPECT_TRUE(hear(server).draining.empty());
  bench.advance(1s);
  EXPECT_EQ(hear(server).draining.size(), 1U);
  connect(server);
  tell(server);
  EXPECT_EQ(server.draining.size(), 2U);
  EXPECT_EQ(drained(), words{});
  report_idle(server);
  EXPECT_EQ(drained(), words{"t1"});
}

TEST_F(NetworkServiceTest, ADrainEndsAtOnceIfWaitingCannotHelp) {
  put_instance(root, "unknown", "DRAINING");
  EXPECT_EQ(drained(), words{"unknown"});
  put_instance(root, "t2", "NOT_READY");
  put_instance(root, "t1", "DRAINING");
  EXPECT_EQ(drained(), words{"t1"});
  put_instance(root, "t1", "READY");
  put_instance(root, "t2", "DRAINING");
  EXPECT_EQ(drained(), words{});
  bench.lose(server.session);
  EXPECT_EQ(drained(), words{"t2"});
}

TEST_F(ClusterNetworkTest, ADrainEndsAtOnceWithoutTheNetwork) {
  put_service(root, "/db");
  put_instance(root, "t", "DRAINING");
  read(root.session);
  EXPECT_EQ(all_events[root.session].back().drained_size(), 1);
}

} // namespace

} // namespace agora::test
