// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/testing/test_framework.hpp"
#include "runtime/json/base64.hpp"
#include "tools/agora-postgres/database_routes.hpp"

#include <gmock/gmock.h>

namespace agora::simulation {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

/// The operator is real, and the test plays Patroni and pgBackRest.
class PostgresTest : public testing::Test {
public:
  PostgresTest() {
    cluster.script([this](const launched_task& task) {
      for (const auto& [name, value] : task.process.environment)
        variables[name] = value;
      return task_behavior::hangs();
    });
    api.script_requests([this](const durable::outgoing_request& asked) {
      if (asked.url.find(":8009/") != std::string::npos)
        return durable::json_response(200, watchers_answer(asked.url));
      return durable::json_response(
        is_answering ? 200 : 503,
        json_object{{"state", "running"},
                    {"role", "master"},
                    {"timeline", 1},
                    {"replication", to_json_array(streaming, [](int number) {
                       return json_object{{"application_name",
                                           "member" + std::to_string(number)},
                                          {"state", "streaming"}};
                     })}});
    });
    api.script_commands(
      [this](const auto&, const durable::instance_command& what) {
        verbs.push_back(what.words.at(1));
        return backup;
      });
    EXPECT_EQ(api
                .request("PUT", "/databases/db",
                         R"({"image": "pg", "version": 15, "edition": 2,
                              "size": 256, "mem": 256,
                              "backup": "offsite", "replaceAfterSeconds": 60})")
                .status,
              202);
    cluster.run_for(1min);
  }

  json_value watchers_answer(const std::string& url) const {
    if (url.find("/reaches/") != std::string::npos)
      return json_object{{"reaches", is_reached}};
    auto is_full = std::ranges::any_of(full_hosts, [&](const auto& host) {
      return url.starts_with("http://" + host + ":");
    });
    return json_value{facts}.set("diskFault", is_full ? "it is full" : "");
  }

  durable::response store(const std::string& method, const std::string& path,
                          const std::string& body = {}) {
    return api.request(method, "/v1/" + path, body,
                       {{"X-Consul-Token", variables["SCOPE"] + ":"
                                             + variables["STORE_PASSWORD"]}});
  }

  std::string key(const std::string& name) {
    return "kv/service/" + variables["SCOPE"] + "/" + name;
  }

  std::string open_session() {
    return (*parse_json(
      store("PUT", "session/create", R"({"ttl": "8s"})").body))["ID"]
      .text();
  }

  bool acquire(const std::string& session) {
    return store("PUT", key("leader?acquire=" + session), "member0").body
           == "true";
  }

  void elect() {
    store("PUT", key("leader"), "member0");
    store("PUT", key("sync"),
          R"({"leader": "member0", "sync_standby": "member1"})");
    cluster.run_for(10s);
  }

  json_value database() {
    return api.get("/databases/db");
  }

  /// Whether the configuration that Patroni reads has its usual limit.
  bool bounds_lag() {
    auto entries = *parse_json(store("GET", key("config")).body);
    auto config
      = *parse_json(*from_base64(entries.items().at(0)["Value"].text()));
    return config["maximum_lag_on_failover"].number() == 1024 * 1024;
  }

  std::string host_of(size_t member) {
    return database()["members"].items().at(member)["host"].text();
  }

  std::map<std::string, std::string> variables;
  std::vector<int> streaming{1, 2};
  bool is_answering = true;
  /// What the synchronous replica says of the primary.
  bool is_reached = true;
  json_value facts = json_object{{"commits", true}};
  std::vector<std::string> full_hosts;
  /// Of the commands in members.
  std::vector<std::string> verbs;
  durable::command_result backup{
    0, R"({"archivedAt": 2000, "firstBackup": 1000, "lastBackup": 9e9})"};
  test_cluster cluster{{.agents = std::vector<std::string>(
                          4, "cpus:4;mem:4096;disk:2000;ports:[31000-31099]")}};
  test_framework api{cluster, postgres::operator_framework()};
};

TEST_F(PostgresTest, OneSessionHoldsTheLockUntilItExpiresThroughATakeover) {
  auto first = open_session();
  ASSERT_TRUE(acquire(first));
  cluster.crash_framework(*api.active());
  ASSERT_EQ(api.request("GET", "/databases").status, 200);
  for (int i = 0; i < 5; ++i) {
    ASSERT_EQ(store("PUT", "session/renew/" + first).status, 200);
    cluster.run_for(10s);
    EXPECT_FALSE(acquire(open_session()));
  }
  cluster.run_for(8s);
  EXPECT_EQ(store("PUT", "session/renew/" + first).status, 404);
  EXPECT_EQ(store("PUT", key("leader?acquire=" + first)).body,
            "invalid session");
  EXPECT_TRUE(acquire(open_session()));
}

TEST_F(PostgresTest, AnOutageOfTheMastersAsksPatroniToWaitAndEndsNoSession) {
  auto session = open_session();
  cluster.crash_master();
  cluster.run_for(5min);
  cluster.start_master();
  ASSERT_EQ(api.request("GET", "/databases").status, 200);
  cluster.run_for(2s);
  EXPECT_EQ(store("PUT", "session/renew/" + session).status, 200);
}

TEST_F(PostgresTest, AWatchEndsWhenTheLeadersKeyGoes) {
  acquire(open_session());
  auto index = store("GET", key("leader")).headers.at("X-Consul-Index");
  auto watch = [&](const char* wait) {
    auto began = cluster.passed();
    auto status
      = store("GET", key("leader?index=" + index + "&wait=" + wait)).status;
    return std::pair{status, std::chrono::round<std::chrono::seconds>(
                               cluster.passed() - began)};
  };
  EXPECT_EQ(watch("2.0s"), std::pair(200, 2s));
  auto [status, waited] = watch("24s");
  EXPECT_EQ(status, 404);
  EXPECT_LE(waited, 15s);
}

TEST_F(PostgresTest, ALockEndsEarlyOnlyIfTheReplicaHasLostThePrimaryToo) {
  auto choose_replica = [&] {
    return store("PUT", key("sync"),
                 R"({"leader": "member0", "sync_standby": "member1"})")
      .body;
  };
  auto lasts = [&] {
    EXPECT_TRUE(acquire(open_session()));
    EXPECT_EQ(choose_replica(), "true");
    cluster.run_for(6s);
    auto is_held = store("GET", key("leader")).status == 200;
    cluster.run_for(20s);
    return is_held;
  };
  EXPECT_TRUE(lasts());
  is_reached = false;
  EXPECT_FALSE(lasts());
  EXPECT_EQ(choose_replica(), "false");
  api.request("PATCH", "/databases/db", R"({"replication": "asynchronous"})");
  EXPECT_TRUE(lasts());
}

TEST_F(PostgresTest, APrimaryWithAFullDiskHandsOverOnlyToOneWithRoom) {
  elect();
  full_hosts = {host_of(0), host_of(1)};
  cluster.run_for(1min);
  EXPECT_THAT(database()["message"].text(), HasSubstr("it is full"));
  EXPECT_EQ(store("GET", key("failover")).status, 404);
  full_hosts.pop_back();
  cluster.run_for(5s);
  EXPECT_EQ(store("GET", key("failover")).status, 200);
}

TEST_F(PostgresTest, AnAsynchronousReplicaThatWasLongAwayGetsNoLock) {
  api.request("PATCH", "/databases/db",
              R"({"replication": "asynchronous", "replaceAfterSeconds": 600})");
  elect();
  streaming = {1};
  cluster.run_for(2min);
  store("DELETE", key("leader"));
  cluster.crash_framework(*api.active());
  ASSERT_EQ(api.request("GET", "/databases").status, 200);
  EXPECT_EQ(store("PUT", key("leader"), "member2").body, "false");
  EXPECT_EQ(store("PUT", key("leader"), "member1").body, "true");
}

TEST_F(PostgresTest, TheLagIsBoundedWhileAnyMemberMayTakeOver) {
  store("PUT", key("leader"), "member0");
  cluster.run_for(10s);
  EXPECT_TRUE(bounds_lag());
  elect();
  EXPECT_FALSE(bounds_lag());
  // The failover of a bulk load happens in this state.
  store("DELETE", key("leader"));
  cluster.run_for(10s);
  EXPECT_FALSE(bounds_lag());
  store("PUT", key("sync"), "{}");
  cluster.run_for(2s);
  EXPECT_TRUE(bounds_lag());
}

TEST_F(PostgresTest, TheLagOfAnAsynchronousDatabaseIsAlwaysBounded) {
  elect();
  api.request("PATCH", "/databases/db", R"({"replication": "asynchronous"})");
  cluster.run_for(2s);
  EXPECT_TRUE(bounds_lag());
}

TEST_F(PostgresTest, TheTlsOfReplicasCannotBeTakenAway) {
  auto status_of = [&](const char* name, const json_value& value) {
    return api
      .request("PATCH", "/databases/db",
               to_json(json_object{{"settings", json_object{{name, value}}}}))
      .status;
  };
  for (const auto* name :
       {"ssl", "ssl_cert_file", "ssl_key_file", "ssl_max_protocol_version"}) {
    EXPECT_EQ(status_of(name, "off"), 400) << name;
    // Release 0.24 may have stored it.
    EXPECT_EQ(status_of(name, {}), 202) << name;
  }
  EXPECT_EQ(status_of("ssl_min_protocol_version", "TLSv1.3"), 202);
}

TEST_F(PostgresTest, TheLocaleForAnImagesCheckOutlastsImagesAndRestores) {
  elect();
  api.request("PATCH", "/databases/db", R"({"locale": "en_US.utf8"})");
  store("DELETE", key("leader"));
  EXPECT_EQ(api.request("PATCH", "/databases/db", R"({"image": "new"})").status,
            202);
  api.request("POST", "/restore/db", R"({"as": "/copy", "lost": true})");
  EXPECT_EQ(api.get("/databases/copy")["wanted"]["locale"].text(),
            "en_US.utf8");
}

TEST_F(PostgresTest, AFailedTestWriteAndALateArchiveAreProblems) {
  elect();
  facts = json_object{{"commits", false}, {"failure", "PANIC"}};
  cluster.run_for(5s);
  EXPECT_THAT(database()["message"].text(), HasSubstr("PANIC"));
  facts = json_object{{"commits", true}, {"archiveDelay", 300}};
  cluster.run_for(5s);
  EXPECT_THAT(database()["message"].text(), HasSubstr("to be archived"));
}

TEST_F(PostgresTest, AReplicaThatDoesNotStreamIsNamedAndHasNoLag) {
  elect();
  streaming = {1};
  store("PUT", key("members/member2"),
        R"({"state": "running", "xlog_location": 9000})");
  cluster.run_for(5s);
  auto view = database();
  EXPECT_EQ(view["message"].text(), "member 2 does not replicate");
  EXPECT_TRUE(view["members"].items().at(2)["lagBytes"].is_null());
}

TEST_F(PostgresTest, ABackupIsMadeOnRequestAndADeletionArchivesFirst) {
  elect();
  verbs.clear();
  EXPECT_EQ(api.request("POST", "/backup/db").status, 202);
  cluster.run_for(1min);
  EXPECT_EQ(std::ranges::count(verbs, "backup"), 1);
  EXPECT_FALSE(database()["awaitsBackup"].is_true());
  api.request("DELETE", "/databases/db");
  cluster.run_for(1min);
  EXPECT_EQ(verbs.back(), "flush");
  EXPECT_TRUE(database()["members"].items().empty());
}

TEST_F(PostgresTest, ASwitchoverNeedsAReplicaThatStreams) {
  elect();
  streaming = {2};
  cluster.run_for(5s);
  EXPECT_EQ(api.request("POST", "/switchover/db").status, 409);
  streaming = {1, 2};
  cluster.run_for(5s);
  EXPECT_EQ(api.request("POST", "/switchover/db").status, 202);
  EXPECT_EQ(store("GET", key("failover")).status, 200);
}

TEST_F(PostgresTest, MetricsOfOneNameFollowEachOtherWithTheirLabels) {
  facts.set("figures", *parse_json(R"({"connections": 7,
    "replicas": [{"name": "member1", "bytes": 5}]})"));
  elect();
  api.request("PUT", "/databases/other",
              R"({"image": "pg", "version": 15, "size": 256})");
  auto page = api.request("GET", "/metrics").body;
  EXPECT_THAT(page, HasSubstr("_connections{database=\"/db\"} 7\n"));
  EXPECT_THAT(page, HasSubstr("{database=\"/db\",member=\"member1\"} 5\n"));
  EXPECT_THAT(page, HasSubstr("\nagora_postgres_ready{database=\"/db\"} 0\n"
                              "agora_postgres_ready{database=\"/other\"} 0"));
}

TEST_F(PostgresTest, AStaleIndexChangesNothing) {
  EXPECT_EQ(store("PUT", key("initialize?cas=0"), "a").body, "true");
  EXPECT_EQ(store("PUT", key("initialize?cas=0"), "b").body, "false");
  EXPECT_EQ(store("DELETE", key("initialize?cas=7")).body, "false");
  EXPECT_EQ(store("DELETE", key("?recurse=1")).status, 403);
  EXPECT_THAT(store("GET", key("?recurse=1")).body, HasSubstr("YQ=="));
}

TEST_F(PostgresTest, ACredentialOpensOnlyItsOwnDatabase) {
  auto own = variables;
  api.request("PUT", "/databases/other",
              R"({"image": "pg", "version": 15, "size": 256})");
  cluster.run_for(1min);
  auto theirs = key("config");
  ASSERT_EQ(store("GET", theirs).status, 200);
  variables["STORE_PASSWORD"] = own["STORE_PASSWORD"];
  EXPECT_EQ(store("GET", theirs).status, 403);
  variables = own;
  EXPECT_EQ(store("GET", theirs).status, 403);
  EXPECT_EQ(api.request("GET", "/v1/" + theirs).status, 403);
}

TEST_F(PostgresTest, ADeadMemberIsReplacedOnlyBesideAHealthyPrimary) {
  elect();
  ASSERT_EQ(database()["message"].text(), "");
  auto dead = host_of(2);
  cluster.power_off_agent(dead.back() - '0');
  streaming = {1};
  is_answering = false;
  cluster.run_for(10min);
  EXPECT_EQ(host_of(2), dead);
  is_answering = true;
  cluster.run_for(90s);
  EXPECT_NE(host_of(2), dead);
}

TEST_F(PostgresTest, TheSynchronousReplicaIsNotReplaced) {
  elect();
  auto dead = host_of(1);
  cluster.power_off_agent(dead.back() - '0');
  streaming = {2};
  cluster.run_for(10min);
  EXPECT_EQ(host_of(1), dead);
}

TEST_F(PostgresTest, ItShrinksByOneMemberAtATime) {
  elect();
  streaming = {};
  cluster.run_for(10s);
  api.request("PATCH", "/databases/db", R"({"instances": 1})");
  cluster.run_for(50s);
  EXPECT_EQ(database()["members"].items().size(), 2);
  EXPECT_FALSE(database()["strict"].is_true());
  streaming = {1};
  cluster.run_for(50s);
  EXPECT_EQ(database()["members"].items().size(), 1);
}

TEST_F(PostgresTest, AGrowthThatDoesNotFitCanBeTakenBack) {
  elect();
  api.request("PATCH", "/databases/db", R"({"instances": 6})");
  cluster.run_for(1min);
  api.request("PATCH", "/databases/db", R"({"instances": 3})");
  cluster.run_for(1min);
  EXPECT_EQ(database()["members"].items().size(), 3);
}

TEST_F(PostgresTest, AMemberThatStreamsFromASilentAgentStays) {
  elect();
  auto silent = host_of(2);
  cluster.cut_off_agent(silent.back() - '0');
  cluster.run_for(10min);
  EXPECT_EQ(host_of(2), silent);
}

TEST_F(PostgresTest, ALargerVolumeRestartsNothing) {
  elect();
  api.request("PATCH", "/databases/db", R"({"size": 512})");
  cluster.run_for(2min);
  EXPECT_EQ(cluster.count_tasks(v1::TASK_KILLED), 0);
}

TEST_F(PostgresTest, AClaimOfAMemberThatDiedInItsBootstrapEnds) {
  store("PUT", key("initialize"));
  for (const auto* member : {"member0", "member1", "member2"}) {
    cluster.run_for(20s);
    ASSERT_EQ(store("GET", key("initialize")).status, 200);
    store("PUT", key("members/") + member, R"({"state": "stopped"})");
  }
  cluster.run_for(2s);
  EXPECT_EQ(store("GET", key("initialize")).status, 404);
}

TEST_F(PostgresTest, ASourceWithoutAPrimaryIsRestoredOnlyAsLost) {
  elect();
  store("DELETE", key("leader"));
  EXPECT_EQ(api.request("POST", "/restore/db", R"({"as": "/copy"})").status,
            409);
  EXPECT_EQ(
    api.request("POST", "/restore/db", R"({"as": "/db-trial", "lost": true})")
      .status,
    400);
  EXPECT_EQ(
    api.request("POST", "/restore/db", R"({"as": "/copy", "lost": true})")
      .status,
    202);
}

TEST_F(PostgresTest, AFailedBackupIsAProblemAndNoSuccess) {
  backup = {49, "", "ERROR: [049]: unable to connect\n"};
  elect();
  // Only the second failure counts.
  cluster.run_for(10s);
  EXPECT_EQ(database()["state"].text(), "failed");
  EXPECT_THAT(api.request_services("GET", "/agora/doctor").body,
              HasSubstr("unable to connect"));
  EXPECT_EQ(api.request("POST", "/restore/db", R"({"as": "/copy"})").status,
            409);
}

TEST_F(PostgresTest, BadChangesAreRefusedAndRestartNothing) {
  elect();
  auto tasks = cluster.tasks().size();
  EXPECT_THAT(api.request("PATCH", "/databases/db", R"({"version": 16})").body,
              HasSubstr("agora-postgres upgrade"));
  for (const auto* body :
       {"", "[]", R"({"instances": 0})", R"({"instances": "3"})",
        R"({"instanzes": 3})", R"({"backup": "other"})",
        R"({"settings": {"synchronous_commit": "off"}})",
        R"({"settings": {"max_connections": "5"}})",
        R"({"settings": {"a": "x\ny"}})", R"({"settings": 1})"})
    EXPECT_EQ(api.request("PATCH", "/databases/db", body).status, 400) << body;
  for (const auto* body :
       {R"({"as": "/copy", "at": 999})", R"({"as": "/copy", "at": 9e9})"})
    EXPECT_THAT(api.request("POST", "/restore/db", body).body,
                HasSubstr("reaches from"));
  cluster.run_for(1min);
  EXPECT_EQ(cluster.tasks().size(), tasks);
}

TEST_F(PostgresTest, ADeletedDatabaseKeepsItsIdUnlessItIsReplaced) {
  elect();
  auto old = variables;
  api.request("DELETE", "/databases/db");
  cluster.run_for(1min);
  const auto* body = R"({"image": "pg", "version": 15, "size": 256})";
  EXPECT_EQ(api.request("PUT", "/databases/db", body).status, 409);
  EXPECT_EQ(api.request("PUT", "/databases/db?replace=true", body).status, 202);
  cluster.crash_framework(*api.active());
  cluster.run_for(1min);
  EXPECT_EQ(store("GET", key("leader")).status, 404);
  variables = old;
  EXPECT_EQ(store("GET", key("leader")).status, 403);
}

} // namespace
} // namespace agora::simulation
