// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/network/network_keys.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

#include "agora/network/services.pb.h"

namespace agora::service {
namespace {

using testing::HasSubstr;

class PrimaryTest : public ServiceTest {
protected:
  PrimaryTest() {
    agents_answer = false;
    drain_timeout = {};
    fail_over();
    for (auto& one : agents) {
      one.features.set_cgroups("v2");
      one.features.add_networks("cluster");
    }
  }

  void deploy(const std::string& more = "'numbered':true") {
    put("/db", "'cmd':'v1','network':'cluster','port':80,'health':'/',"
               "'instances':3,'primary':{'port':8008,'path':'/primary'},"
                 + more);
    converge();
  }

  std::string task(int number) const {
    for (const auto& [id, info] : tasks)
      if (environment_of(info)["AGORA_INSTANCE"] == std::to_string(number))
        return id;
    return {};
  }

  /// @param code 0 for no answer.
  void answer_check(const std::string& id, uint32_t code) {
    update(id, v1::TASK_RUNNING, [code](v1::TaskStatus& news) {
      auto& http = *news.mutable_check_status()->mutable_http();
      if (code != 0)
        http.set_status_code(code);
    });
  }

  /// All agents answer their probes, but for that of the task `silent`.
  void pass_seconds(int count, const std::string& silent = {}) {
    for (int i = 0; i < count; ++i) {
      all_calls.clear();
      pass(1'000);
      for (const auto& call : std::exchange(all_calls, {}))
        if (v1::scheduler::Event event;
            call.has_write_files()
            && call.write_files().task_id().value() != silent) {
          *event.mutable_files_written()->mutable_task_id()
            = call.write_files().task_id();
          event.mutable_files_written()->set_request(
            call.write_files().request());
          handle(event);
        }
    }
  }

  /// By number: P gets the name's connections, r those of the replicas' name,
  /// c only keeps its connections, and - has none.
  std::string roles() const {
    std::string marks;
    for (int number = 0; number < 3; ++number) {
      network::InstanceRecord one;
      one.ParseFromString(
        stored.at(std::string{network::instance_key} + task(number)));
      marks += one.state() == network::InstanceRecord::READY
                 ? 'P'
                 : std::string_view{"-rc"}.at(one.role());
    }
    return marks;
  }

  std::string findings() {
    return to_json(get("/agora/doctor")["findings"]);
  }
};

TEST_F(PrimaryTest, TheNameFollowsTheOnlyClaim) {
  deploy();
  EXPECT_EQ(tasks[task(0)].check().http().path(), "/primary");
  EXPECT_EQ(roles(), "rrr");
  EXPECT_THAT(findings(), HasSubstr("no instance passes"));
  answer_check(task(1), 200);
  EXPECT_EQ(roles(), "rPr");
  auto app = get("/v2/apps/db");
  for (const auto& one : app["app"]["tasks"].items())
    EXPECT_EQ(to_json(one["primary"]),
              one["id"].text() == task(1) ? "true" : "false");
  EXPECT_THAT(explanation_of("/db"), HasSubstr("The primary is instance 1"));
  EXPECT_THAT(request("GET", "/metrics/prometheus").raw.body,
              HasSubstr("agora_app_primaries{app=\"/db\"} 1"));
  answer_check(task(2), 200);
  pass_seconds(20);
  EXPECT_EQ(roles(), "rcc");
  EXPECT_THAT(findings(), HasSubstr("2 instances claim"));
  answer_check(task(1), 503);
  EXPECT_EQ(roles(), "rrP");
}

TEST_F(PrimaryTest, ASilentAgentsClaimYieldsOnlyToALiveOne) {
  deploy();
  answer_check(task(0), 200);
  pass_seconds(30, task(0));
  EXPECT_EQ(roles(), "Prr");
  EXPECT_THAT(findings(), HasSubstr("is silent"));
  answer_check(task(1), 200);
  EXPECT_EQ(roles(), "-Pr");
  fail_over();
  pass_seconds(2, task(0));
  EXPECT_EQ(roles(), "-Pr");
  pass_seconds(2);
  EXPECT_EQ(roles(), "ccr");
}

TEST_F(PrimaryTest, ACheckWithoutAnswersLosesItsClaimAfterAWhile) {
  deploy();
  answer_check(task(0), 200);
  answer_check(task(0), 0);
  pass_seconds(4);
  EXPECT_EQ(roles(), "Prr");
  pass_seconds(2);
  EXPECT_EQ(roles(), "rrr");
}

TEST_F(PrimaryTest, NoClaimAgesWithoutAMaster) {
  deploy();
  answer_check(task(0), 200);
  machine->disconnected();
  pass_seconds(30, task(0));
  resubscribe();
  answer_check(task(1), 200);
  EXPECT_EQ(roles(), "ccr");
  pass_seconds(6, task(0));
  EXPECT_EQ(roles(), "-Pr");
}

TEST_F(PrimaryTest, APrimaryStopsWithoutADrainAndBlocksNoSuccessor) {
  drain_timeout = default_drain_timeout;
  fail_over();
  deploy();
  answer_check(task(0), 200);
  request("DELETE", "/v2/apps/db/tasks/" + task(0));
  EXPECT_EQ(killed, std::set{task(0)});
  answer_check(task(1), 200);
  EXPECT_EQ(roles(), "-Pr");
}

TEST_F(PrimaryTest, AnUpgradeTakesThePrimaryLastAndAlone) {
  for (const auto* kind :
       {"'numbered':true", "'upgradeStrategy':{'minimumHealthCapacity':0}",
        "'upgradeStrategy':{'maximumOverCapacity':0.4}"})
    for (int place = 0; place < 3; ++place) {
      deploy(kind);
      auto primary = std::next(tasks.begin(), place)->first;
      answer_check(primary, 200);
      put("/db", "'cmd':'v2'");
      for (int round = 0; round < 20 && !killed.contains(primary); ++round) {
        for (const auto& started : offer())
          report_health(started, true);
        pass_seconds(1);
        if (!killed.empty() && !killed.contains(primary))
          update(std::string{*killed.begin()}, v1::TASK_KILLED);
      }
      EXPECT_TRUE(killed.contains(primary)) << kind;
      EXPECT_EQ(count_by(command_of)["v1"], 1) << kind;
      request("DELETE", "/v2/apps/db?force=true");
      converge();
    }
}

TEST_F(PrimaryTest, TheNameLeadsToAllUntilAllHaveTheCheck) {
  put("/db", "'cmd':'x','network':'cluster','port':80,'health':'/',"
             "'instances':3,'numbered':true");
  converge();
  put("/db", "'primary':{'protocol':'COMMAND','command':'true'}");
  EXPECT_EQ(roles(), "PP-");
  converge();
  EXPECT_EQ(roles(), "rrr");
  put("/db", "'primary':{}");
  converge();
  EXPECT_EQ(roles(), "PPP");
}

TEST_F(PrimaryTest, RefusesWhatWouldNotFollowThePrimary) {
  const std::string app = "{'cmd':'x','port':80,'primary':{'port':80}";
  for (const auto* more :
       {",'network':'bridge'", ",'network':'cluster','domains':['db.example']",
        ",'network':'cluster','publish':['80']",
        ",'network':'cluster','labels':{'HAPROXY_0_PORT':'5432'}",
        ",'network':'cluster','daemon':true",
        ",'network':'cluster','check':{'tcp':{'port':80}}"}) {
    auto got = request("PUT", "/v2/apps/db", app + more + "}");
    EXPECT_EQ(got.status, 422) << more;
    EXPECT_THAT(got.raw.body, HasSubstr("/primary")) << more;
  }
  deploy();
  EXPECT_THAT(
    request("POST", "/api/services", "{'id':'/db','acl':'path_beg /'}")
      .raw.body,
    HasSubstr("has `primary`"));
}

} // namespace
} // namespace agora::service
