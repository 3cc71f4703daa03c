// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What a rollback or a halt returns to, and what a deployment still locks.
#include "tests/unit/actors/frameworks/service/canary/canary_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr;

class RollbackTest : public CanaryTest {
protected:
  /// An upgrade without a canary, whose instances fit nowhere.
  std::string upgrade_in_vain() {
    return put("/web", "'cmd':'v2','cpus':99,'canary':{}");
  }

  void undo(const std::string& deployment) {
    EXPECT_EQ(request("DELETE", "/v2/deployments/" + deployment).status, 200);
  }

  void halt(const std::string& deployment) {
    request("DELETE", "/v2/deployments/" + deployment + "?force=true");
  }

  std::string version() const {
    return format_time(web().target()->version());
  }

  std::string rejected() {
    return to_json(get("/agora/rollback/web")["rejected"]);
  }

  /// One deployment, in which /api finishes and the canary of /web pauses.
  void release_beside_api() {
    put("/api", "'cmd':'a1'");
    converge();
    deployment_id
      = request("PUT", "/v2/apps",
                "[{'id':'/api','cmd':'a2'},{'id':'/web','cmd':'v2'}]")
          .body["deploymentId"]
          .text();
    EXPECT_EQ(request("PUT", "/v2/apps/api", "{'instances':2}").status, 409);
    EXPECT_EQ(settled(), "1 a2, 4 v1, 1 v2");
  }
};

TEST_F(RollbackTest, EveryVersionOfAWithdrawnConfigurationIsRejected) {
  release();
  json_array versions{version()};
  put("/web", "'instances':5");
  versions.emplace_back(version());
  request("POST", "/agora/rollback/web");
  converge();
  auto stuck = upgrade_in_vain();
  versions.emplace_back(version());
  undo(stuck);
  fail_over();
  EXPECT_EQ(rejected(), to_json(versions));
}

TEST_F(RollbackTest, AVersionThatIsNamedAndPassesIsNoLongerRejected) {
  release();
  auto withdrawn = version();
  request("POST", "/agora/rollback/web");
  converge();
  put("/web", "'version':'" + withdrawn + "'");
  promote("?full=true");
  converge();
  put("/web", "'cmd':'v3','canary':{}");
  EXPECT_EQ(rejected(), "[]");
}

TEST_F(RollbackTest, UndoingALaterDeploymentSkipsAHaltedVersion) {
  halt(upgrade_in_vain());
  undo(put("/web", "'cmd':'v3'"));
  EXPECT_EQ(web().target()->app().cmd(), "v1");
}

TEST_F(RollbackTest, UndoingARollbackDoesNotBringTheCanaryBack) {
  release();
  undo(request("POST", "/agora/rollback/web").body["deploymentId"].text());
  EXPECT_EQ(settled(), "4 v1");
}

TEST_F(RollbackTest, AnAppDeletedDuringItsCanaryIsRestoredWithoutIt) {
  release();
  request("DELETE", "/v2/apps/web?force=true");
  EXPECT_EQ(settled(), "");
  EXPECT_EQ(request("POST", "/agora/restore/web").status, 200);
  EXPECT_EQ(settled(), "4 v1");
}

TEST_F(RollbackTest, AScaleToZeroPromotesNoCanary) {
  release();
  put("/web", "'instances':0");
  EXPECT_EQ(settled(), "");
  put("/web", "'instances':3");
  EXPECT_EQ(settled(), "3 v1");
}

TEST_F(RollbackTest, AScaleDuringAnUpgradeOutlastsItsRollback) {
  upgrade_in_vain();
  undo(put("/web", "'instances':6"));
  EXPECT_EQ(settled(), "6 v1");
  upgrade_in_vain();
  put("/web", "'instances':2");
  auto stable = get("/agora/rollback/web")["stable"];
  EXPECT_EQ(stable["instances"].number(), 2);
  put("/web", "'version':'" + stable["version"].text() + "'");
  EXPECT_EQ(settled(), "2 v1");
}

TEST_F(RollbackTest, AnAccessRuleThatIsAddedToACanaryOutlastsItsRollback) {
  const std::string rule = "{'allow':['192.0.2.0/24']}";
  put("/web", "'domains':['web.example'],'canary':{}");
  converge();
  release("{'percent':10}", ",'http':{'paths':{'/new':" + rule + "}}");
  undo(put("/web", "'http':{'httpsOnly':true,'paths':{'/new':" + rule
                     + ",'/admin':" + rule + "}}"));
  EXPECT_EQ(settled(), "4 v1");
  const auto& http = web().target()->app().http();
  EXPECT_TRUE(http.paths().contains("/admin"));
  EXPECT_TRUE(http.https_only());
  EXPECT_FALSE(http.paths().contains("/new"));
}

TEST_F(RollbackTest, AnEditOfACanarysRuleSparesTheOldVersionsOwn) {
  auto allowing = [](const std::string& address, const std::string& more = "") {
    return "'http':{'prefix':'/api','paths':{'/api/a':{'allow':['" + address
           + "']}" + more + "}}";
  };
  put("/web", "'domains':['web.example'],'canary':{},"
              "'http':{'paths':{'/api/a':{'allow':['192.0.2.1']}}}");
  converge();
  release("{'percent':10}", "," + allowing("192.0.2.2"));
  undo(put("/web", allowing("0.0.0.0/0", ",'/api/b':{'allow':['192.0.2.3']}")));
  EXPECT_EQ(settled(), "4 v1");
  const auto& rules = web().target()->app().http().paths();
  EXPECT_THAT(rules.at("/api/a").allow(), testing::ElementsAre("192.0.2.1"));
  EXPECT_TRUE(rules.contains("/api/b"));
}

TEST_F(RollbackTest, AnAddressThatIsRemovedDuringACanaryStaysOut) {
  auto allowing = [](const std::string& keys) {
    return "'http':{'paths':{'/admin':{'allow':['192.0.2.1'" + keys + "}}}";
  };
  put("/web",
      "'domains':['web.example'],'canary':{}," + allowing(",'192.0.2.2']"));
  converge();
  release("{'percent':10}",
          "," + allowing(",'192.0.2.2'],'users':{'secret':'old'}"));
  undo(put("/web", allowing("],'users':{'secret':'new'}")));
  EXPECT_EQ(settled(), "4 v1");
  const auto& rule = web().target()->app().http().paths().at("/admin");
  EXPECT_THAT(rule.allow(), testing::ElementsAre("192.0.2.1"));
  EXPECT_EQ(rule.users().secret(), "new");
}

TEST_F(RollbackTest, ARuleAboveTheOldVersionsPrefixClosesAllOfIt) {
  put("/web", "'domains':['web.example'],'canary':{},"
              "'http':{'prefix':'/api/v1'}");
  converge();
  release("{'percent':10}", ",'http':{'prefix':'/api'}");
  undo(put("/web", "'http':{'prefix':'/api','paths':{"
                   "'/api':{'allow':['192.0.2.1']},"
                   "'/api/v':{'allow':['192.0.2.2']}}}"));
  EXPECT_EQ(settled(), "4 v1");
  const auto& rules = web().target()->app().http().paths();
  ASSERT_EQ(rules.size(), 1);
  EXPECT_THAT(rules.at("/api/v1").allow(), testing::ElementsAre("192.0.2.1"));
}

TEST_F(RollbackTest, AnEditThatShutsEveryoneOutIsWarnedOf) {
  auto allowing = [](const std::string& address, const std::string& more) {
    return "'http':{'paths':{'/admin':{'allow':['" + address + "']" + more
           + "}}}";
  };
  const std::string users = ",'users':{'secret':'s'}";
  put("/web",
      "'domains':['web.example'],'canary':{}," + allowing("192.0.2.1", ""));
  converge();
  release("{'percent':10}", "," + allowing("192.0.2.1", users));
  auto warning_of = [&](const std::string& keys) {
    auto answer = request("PUT", "/v2/apps/web?force=true", "{" + keys + "}");
    EXPECT_EQ(answer.status, 200);
    return std::string{field_value(answer.raw.headers, "Agora-Warning")};
  };
  EXPECT_THAT(warning_of(allowing("192.0.2.0/24", users)),
              testing::Not(HasSubstr("nobody")));
  EXPECT_THAT(warning_of(allowing("203.0.113.1", users)),
              HasSubstr("/admin admits nobody"));
}

TEST_F(RollbackTest, ARuleThatTheOldVersionCannotTakeIsRefused) {
  put("/web", "'domains':['web.example'],'canary':{},"
              "'labels':{'HAPROXY_0_HTTP_BACKEND_PROXYPASS_PATH':'/a'}");
  converge();
  release("{'percent':10}", ",'labels':{},'domains':['web.example']");
  auto answer
    = request("PUT", "/v2/apps/web?force=true",
              "{'http':{'paths':{'/admin':{'allow':['192.0.2.1']}}}}");
  EXPECT_EQ(answer.status, 422);
  EXPECT_THAT(answer.raw.body, HasSubstr("the old version"));
}

TEST_F(RollbackTest, ARuleThatAForcedCanarysRollbackWouldDropIsRefused) {
  // Three agents cannot finish this upgrade.
  put("/web", "'cmd':'v2','constraints':[['hostname','UNIQUE']],'canary':{}");
  converge();
  while (!tasks_of("v1").empty())
    crash("v1");
  put("/web", "'cmd':'v3','constraints':[],'canary':{'steps':[{'percent':1}]}");
  ASSERT_TRUE(web().has_canary());
  ASSERT_EQ(web().old_spec()->app().cmd(), "v2");
  auto answer
    = request("PUT", "/v2/apps/web?force=true",
              "{'http':{'paths':{'/admin':{'allow':['192.0.2.1']}}}}");
  EXPECT_EQ(answer.status, 422);
  EXPECT_THAT(answer.raw.body, HasSubstr("roll it back first"));
}

TEST_F(RollbackTest, OtherBalancersGetNoTaskWhileAVersionHasRules) {
  auto listed = [&] {
    auto tasks = get("/v2/apps?embed=apps.tasks")["apps"].items()[0]["tasks"];
    EXPECT_EQ(get("/v2/tasks")["tasks"].items().size(), tasks.items().size());
    EXPECT_EQ(get("/api/state")["Apps"].items().at(0)["Tasks"].items().empty(),
              tasks.items().empty());
    return tasks.items().size();
  };
  put("/web", "'http':{'paths':{'/':{'allow':['192.0.2.1']}}},'canary':{}");
  converge();
  EXPECT_EQ(listed(), 0U);
  EXPECT_EQ(get("/v2/tasks?embed=agora")["tasks"].items().size(), 4U);
  EXPECT_EQ(get("/v2/apps/web/tasks")["tasks"].items().size(), 4U);
  put("/web", "'cmd':'v2','http':{}");
  EXPECT_EQ(listed(), 0U);
  converge();
  EXPECT_EQ(listed(), 4U);
}

/// Each member is the `paths` of a version, whose prefix is /api; that of the
/// old one is /api/v1.
struct rule_edit {
  std::string name, old, canary, edited, after_rollback;

  friend std::ostream& operator<<(std::ostream& out, const rule_edit& edit) {
    return out << edit.name;
  }
};

class RuleEditTest : public RollbackTest,
                     public testing::WithParamInterface<rule_edit> {};

TEST_P(RuleEditTest, ItsRollbackAdmitsNobodyWhoWasShutOut) {
  auto http = [](const std::string& prefix, const std::string& paths) {
    return "'http':{'prefix':'" + prefix + "','paths':{" + paths + "}}";
  };
  const auto& edit = GetParam();
  put("/web",
      "'domains':['web.example'],'canary':{}," + http("/api/v1", edit.old));
  converge();
  release("{'percent':10}", "," + http("/api", edit.canary));
  undo(put("/web", http("/api", edit.edited)));
  EXPECT_EQ(settled(), "4 v1");
  const auto& rules = web().target()->app().http().paths();
  ASSERT_EQ(rules.size(), 1);
  const auto& rule = rules.at("/api/v1");
  std::string admitted;
  for (const auto& network : rule.allow())
    admitted += network + " ";
  EXPECT_EQ(admitted + rule.users().secret(), edit.after_rollback);
}

std::string rule(const std::string& path, const std::string& allow,
                 const std::string& users = "") {
  auto keys = allow.empty() ? "" : "'allow':[" + allow + "]";
  if (!users.empty())
    keys += (keys.empty() ? "" : ",") + ("'users':{'secret':'" + users + "'}");
  return "'" + path + "':{" + keys + "}";
}

std::vector<rule_edit> rule_edits() {
  const std::string v1 = "/api/v1";
  const std::string a = "'192.0.2.1'";
  const std::string b = "'192.0.2.2'";
  const std::string c = "'2001:db8::/32'";
  return {
    {"SharedRuleIsReplaced", rule(v1, a, "s"), rule(v1, a, "s"), rule(v1, b),
     "192.0.2.2 "},
    {"RuleAboveIsOpened", rule(v1, a), rule("/api", a) + "," + rule(v1, a),
     rule("/api", "'0.0.0.0/0'") + "," + rule(v1, a), "192.0.2.1 "},
    {"RuleReliesOnOneAbove", rule(v1, a),
     rule(v1, a) + "," + rule("/", "", "s"),
     rule(v1, "'0.0.0.0/0'") + "," + rule("/", "", "s"), "192.0.2.1 "},
    {"RuleReliesOnOneBelow", rule(v1, a),
     rule(v1, a) + "," + rule("/api/V1/x", a),
     rule(v1, "'0.0.0.0/0'") + "," + rule("/api/V1/x", a), "192.0.2.1 "},
    {"AnotherPathIsNoReason", rule(v1, a),
     rule(v1, a) + "," + rule("/api/v", a),
     rule(v1, b) + "," + rule("/api/v", a), "192.0.2.2 "},
    {"UsersAboveAreReplaced", rule(v1, "", "s"), rule("/api", "", "s"),
     rule("/api", "", "t"), "t"},
    {"OwnUsersOutlastThoseAbove", rule(v1, "", "s"),
     rule(v1, "", "s") + "," + rule("/api", "", "s"),
     rule(v1, "", "s") + "," + rule("/api", "", "t"), "s"},
    {"AllowIsDropped", rule(v1, a, "old"), rule(v1, a, "new"),
     rule(v1, "", "new"), "192.0.2.1 old"},
    {"UsersAreDropped", rule(v1, a, "s"), rule(v1, b, "s"), rule(v1, b),
     "192.0.2.1 s"},
    {"UsersAreReplaced", rule(v1, a, "s"), rule(v1, b, "s"), rule(v1, b, "t"),
     "192.0.2.1 t"},
    {"UsersAreAddedAbove", rule(v1, a, "s"), rule(v1, a, "s"),
     rule(v1, a, "s") + "," + rule("/api", "", "t"), "192.0.2.1 s"},
    {"AddressIsRemoved", rule(v1, a + "," + b), rule(v1, a + "," + b + "," + c),
     rule(v1, a + "," + c), "192.0.2.1 "},
    {"OnlyAddressIsRemoved", rule(v1, b), rule(v1, b + "," + c), rule(v1, c),
     "0.0.0.0/32 "},
    {"AddressIsAdded", rule(v1, a), rule(v1, b), rule(v1, b + "," + c),
     "192.0.2.1 "},
    {"NarrowerRangeIsAddedAbove", rule(v1, "'10.0.0.0/8'," + c), "",
     rule("/api", "'10.1.0.0/16','2001:db8:1::/48'," + a),
     "10.1.0.0/16 2001:db8:1::/48 "},
    {"TwoRulesAreAddedAbove", "", "",
     rule("/api", a + "," + b) + "," + rule("/api/", b + "," + c),
     "192.0.2.2 "},
  };
}

INSTANTIATE_TEST_SUITE_P(Rollback, RuleEditTest,
                         testing::ValuesIn(rule_edits()),
                         testing::PrintToStringParamName());

TEST_F(RollbackTest, AScaleOutlastsTheUpgradeThatInterruptsIt) {
  put("/web", "'instances':6");
  undo(upgrade_in_vain());
  EXPECT_EQ(settled(), "6 v1");
}

TEST_F(RollbackTest, AScaleToTheCanarysOwnCountOutlastsAHalt) {
  release("{'percent':50}", ",'instances':2");
  put("/web", "'instances':6");
  halt(put("/web", "'instances':2"));
  EXPECT_EQ(settled(), "2 v1");
}

TEST_F(RollbackTest, AnAppThatIsDoneLeavesItsDeploymentWithoutForce) {
  release_beside_api();
  EXPECT_EQ(request("PUT", "/v2/apps/web", "{'instances':2}").status, 409);
  auto same = request("PUT", "/v2/apps/api", "{'cmd':'a2'}");
  EXPECT_EQ(outcome_of(same.body["deploymentId"].text()), "SUCCEEDED");
  EXPECT_EQ(request("PUT", "/v2/apps/api", "{'instances':2}").status, 200);
  EXPECT_EQ(settled(), "2 a2, 4 v1, 1 v2");
  EXPECT_EQ(progress(), "paused at 1");
  request("POST", "/agora/rollback/web");
  EXPECT_EQ(settled(), "2 a2, 4 v1");
}

TEST_F(RollbackTest, ForcingAnAppThatIsDoneHaltsNothing) {
  release_beside_api();
  put("/api", "'instances':2");
  converge();
  fail_over();
  for (const auto* command : {"a2", "v1", "v2"})
    report_all(command, true);
  EXPECT_EQ(promote(), 200);
  EXPECT_EQ(settled(), "2 a2, 4 v2");
  EXPECT_EQ(outcome_of(deployment_id), "SUCCEEDED");
}

TEST_F(RollbackTest, AForcedChangeRejectsNoVersionThatHadFinished) {
  release_beside_api();
  request("PUT", "/v2/apps?force=true",
          "[{'id':'/api','cmd':'a3'},{'id':'/web','cmd':'v3'}]");
  EXPECT_EQ(to_json(get("/agora/rollback/api")["rejected"]), "[]");
  EXPECT_NE(rejected(), "[]");
}

TEST_F(RollbackTest, AnUntouchedAppIsStillRolledBackWithItsDeployment) {
  release_beside_api();
  request("POST", "/agora/rollback/web");
  EXPECT_EQ(settled(), "1 a1, 4 v1");
}

TEST_F(RollbackTest, AHaltIsSaidAndASiteResumesIt) {
  request("PUT", "/v2/apps",
          "[{'id':'/api','cmd':'a','cpus':99},{'id':'/web','cmd':'v2'}]");
  converge();
  auto forced = request("DELETE", "/v2/apps/api?force=true");
  EXPECT_THAT(std::string{field_value(forced.raw.headers, "Agora-Warning")},
              HasSubstr("/web: is halted"));
  EXPECT_EQ(settled(), "4 v1");
  auto site = request("GET", "/agora/site").raw.body;
  auto changes = [&] {
    return request("POST", "/agora/site?dryRun=true", site).body["changes"];
  };
  EXPECT_EQ(changes().items().at(0)["id"].text(), "/web");
  request("POST", "/agora/site", site);
  EXPECT_EQ(settled(), "4 v1, 1 v2");
  EXPECT_EQ(to_json(changes()), "[]");
}

} // namespace
} // namespace agora::service
