// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// A canary passes only on evidence: lost balancers, 4xx answers and latency.
#include "tests/unit/actors/frameworks/service/canary/canary_fixture.hpp"

namespace agora::service {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class CanaryEvidenceTest : public CanaryTest {
protected:
  static traffic_counts refused(uint64_t part, uint64_t requests) {
    return {.requests = requests, .client_errors = part};
  }

  static traffic_counts taking(uint64_t milliseconds, uint64_t requests) {
    return {.requests = requests, .latency_ms = milliseconds * requests};
  }

  /// Those of a dry run, for the default limits and a step of 60 s at 5 %.
  std::vector<std::string> warnings() {
    const std::string fields
      = "{'cmd':'v2','portDefinitions':[{}],"
        "'canary':{'steps':[{'percent':5,'seconds':60}]}}";
    std::vector<std::string> all;
    for (const auto& [name, text] :
         request("PUT", "/v2/apps/web?dryRun=true", fields).raw.headers)
      if (name == "Agora-Warning")
        all.push_back(text);
    auto site = request(
      "POST", "/agora/site?dryRun=true",
      "{'objects':[{'kind':'app','id':'/web','fields':" + fields + "}]}");
    EXPECT_EQ(site.body["warnings"].items().size(), all.size());
    return all;
  }
};

TEST_F(CanaryEvidenceTest, ABalancerLostBeforeTheReleaseStillHoldsIt) {
  serve(1);
  pass(40'000);
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("report no figures")));
  release(timed);
  pass(59'000);
  EXPECT_EQ(progress(), "starting at 0");
  EXPECT_THAT(explanation_of("/web"), HasSubstr("edge is lost"));
  pass(1'000);
  EXPECT_THAT(reason(), HasSubstr("report no figures"));
  EXPECT_EQ(settled(), "4 v1");
}

TEST_F(CanaryEvidenceTest, ALostBalancerIsRememberedUntilItIsDeleted) {
  serve(1);
  for (int i = 0; i < 2; ++i) {
    fail_over();
    report_all("v1", true);
    pass(40'000);
    EXPECT_EQ(get("/agora/traffic/web")["coverage"].text(), "silent");
  }
  EXPECT_EQ(request("DELETE", "/agora/balancers/edge").status, 200);
  EXPECT_FALSE(stored.contains("balancer/edge"));
  release("{'percent':25,'seconds':10}");
  pass(10'000);
  EXPECT_EQ(progress(), "promoted");
}

TEST_F(CanaryEvidenceTest, ALostBalancerHoldsNoAppThatTheOthersLeaveOut) {
  serve(1);
  fail_over();
  report_all("v1", true);
  pass(40'000);
  ASSERT_EQ(get("/agora/traffic/web")["coverage"].text(), "silent");
  catalog::Report report;
  report.add_outputs()->set_kind("haproxy");
  report.mutable_outputs(0)->set_measures(true);
  auto& finding = *report.mutable_findings()->add_items();
  finding.set_id("/web");
  finding.set_kind(catalog::Finding::OTHER_GROUP);
  ASSERT_FALSE(machine->commands().report_balancer("other", report));
  EXPECT_EQ(get("/agora/traffic/web")["coverage"].text(), "none");
}

TEST_F(CanaryEvidenceTest, ALostBalancerThatReturnsLetsItPass) {
  serve(1);
  pass(40'000);
  release("{'percent':50,'seconds':10}");
  serve(12, {50}, {50});
  EXPECT_EQ(progress(), "promoted");
  fail_over();
  EXPECT_TRUE(machine->view().context.table.lost_balancers.empty());
}

TEST_F(CanaryEvidenceTest, AVersionThatAnswersOnly404IsRolledBack) {
  serve(1);
  release(timed);
  serve(1, refused(50, 50), refused(10, 950));
  EXPECT_EQ(reason(), "rolled back at 5 %: 50 of 50 requests got a 4xx status; "
                      "the old version had 10 of 950");
  EXPECT_THAT(request("GET", "/metrics/prometheus").raw.body,
              HasSubstr("agora_app_client_errors_total{"));
}

TEST_F(CanaryEvidenceTest, OnlyAGrossExcessOf4xxCountsByDefault) {
  serve(1);
  release(timed);
  serve(5, refused(30, 50), refused(380, 950));
  EXPECT_THAT(explanation_of("/web"),
              HasSubstr("150 of 250 requests got a 4xx"));
  serve(5, refused(30, 50), refused(380, 950));
  EXPECT_EQ(progress(), "starting at 5");
  request("POST", "/agora/rollback/web");
  converge();
  release_with("'maxClientErrorPercent':2");
  serve(10, refused(30, 50), refused(380, 950));
  EXPECT_THAT(reason(), HasSubstr("4xx"));
}

TEST_F(CanaryEvidenceTest, AFixMayTurnErrorsInto4xx) {
  serve(1);
  release(timed);
  serve(10, refused(20, 50), {950, 380});
  EXPECT_EQ(progress(), "starting at 5");
}

TEST_F(CanaryEvidenceTest, AFloodOf404AtFullShareIsComparedFirst) {
  release("{'percent':0},{'percent':100,'seconds':20}");
  serve(2, {}, {1000});
  promote();
  serve(1, refused(800, 1000));
  EXPECT_EQ(progress(), "observing at 50");
  while (progress() == "observing at 50")
    serve(1, refused(400, 500), refused(400, 500));
  serve(20, refused(800, 1000));
  EXPECT_EQ(progress(), "promoted");
}

TEST_F(CanaryEvidenceTest, LatencyIsJudgedOnlyWithItsKey) {
  serve(1);
  release(timed);
  serve(10, taking(300, 50), taking(20, 950));
  EXPECT_EQ(progress(), "starting at 5");
  request("POST", "/agora/rollback/web");
  converge();
  release_with("'maxExtraLatencyMs':100");
  serve(9, taking(300, 50), taking(20, 950));
  EXPECT_EQ(get("/agora/canary/web")["canary"]["latencyMs"].number(), 300);
  serve(1, taking(300, 50), taking(20, 950));
  EXPECT_EQ(reason(),
            "rolled back at 5 %: its mean latency was 300 ms; the old "
            "version's was 20 ms");
}

TEST_F(CanaryEvidenceTest, ASlowStartOnlyDelaysTheStep) {
  serve(1);
  release_with("'maxExtraLatencyMs':100", "{'percent':5,'seconds':20}");
  serve(8, taking(900, 50), taking(500, 950));
  serve(12, taking(500, 50), taking(500, 950));
  EXPECT_THAT(explanation_of("/web"), HasSubstr("slower than"));
  serve(15, taking(500, 50), taking(500, 950));
  EXPECT_EQ(progress(), "promoted");
}

TEST_F(CanaryEvidenceTest, AtFullShareLatencyIsHeldToTheStepBefore) {
  release_with("'maxExtraLatencyMs':100",
               "{'percent':0},{'percent':100,'seconds':10}");
  serve(2, {}, taking(400, 100));
  promote();
  serve(10, taking(450, 100));
  EXPECT_EQ(progress(), "promoted");
}

// fluxcd/flagger#1035
TEST_F(CanaryEvidenceTest, TooLittleTrafficIsSaidAtTheStart) {
  EXPECT_THAT(warnings(), IsEmpty());
  serve(10, {1});
  auto first = warnings();
  EXPECT_THAT(first, ElementsAre(HasSubstr(
                       "/web: it gets fewer than the 3.1 requests a second "
                       "that its canary needs for 100 minRequests")));
  serve(10, {2});
  EXPECT_EQ(warnings(), first);
  serve(10, {4});
  EXPECT_THAT(warnings(), IsEmpty());
}

TEST_F(CanaryEvidenceTest, ADryRunAsksForTheRoomOfTheLastStep) {
  auto demands = request("PUT", "/v2/apps/web?dryRun=true&embed=agora",
                         "{'cmd':'v2','canary':{'steps':[" + timed + "]}}")
                   .body["demands"];
  EXPECT_EQ(demands.items().at(0)["count"].number(), 2);
  EXPECT_TRUE(demands.items().at(0)["canary"].is_true());
}

TEST_F(CanaryEvidenceTest, BadCriteriaAreRefusedByName) {
  for (const auto& [key, value] :
       std::vector<std::pair<std::string, std::string>>{
         {"maxClientErrorPercent", "101"},
         {"maxClientErrorPercent", "-1"},
         {"maxExtraLatencyMs", "0"},
         {"check", "'smoke'"},
         {"check", "'/a b'"}})
    EXPECT_THAT(
      request("PUT", "/v2/apps/web",
              fmt::format("{{'canary':{{'steps':[{{'percent':5}}],'{}':{}}}}}",
                          key, value))
        .raw.body,
      HasSubstr("\"/canary/" + key + '"'));
}

} // namespace
} // namespace agora::service
