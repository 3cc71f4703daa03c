// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {

namespace {

using testing::HasSubstr;
using testing::Not;

class RoutesTest : public ServiceTest {
protected:
  RoutesTest() {
    put("/g/web", "'cmd':'x','portDefinitions':[{'port':10001}],'healthChecks':"
                  "[{'path':'/up'}]");
    EXPECT_EQ(request("POST", "/v2/pods", pod).status, 201);
    converge();
  }

  std::string web_task() {
    return get("/v2/apps/g/web/tasks")["tasks"].items().at(0)["id"].text();
  }

  const std::string pod = "{'id':'/"
                          "p','containers':[{'name':'c','exec':{'command':{'"
                          "shell':'x'}},'resources':{'cpus':1,'mem':32},'"
                          "endpoints':[{'name':'e','hostPort':0}]}]}";
};

TEST_F(RoutesTest, WhatDoesNotExistGets404) {
  const std::map<std::string, std::string> targets{
    {"GET", "/v2/apps/p /v2/apps/x/tasks /v2/apps/x/versions "
            "/v2/apps/g/web/versions/1 /v2/groups/x /v2/groups/x/apps "
            "/v2/groups/x/versions /v2/groups/g/versions/1 /v2/pods/g/web "
            "/v2/pods/x::status /v2/pods/x::versions /v2/pods/p::versions/1 "
            "/agora/deployments/x /agora/volumes/x /agora/explain/x "
            "/agora/frameworks/g/web /tenants/a/v2/apps"},
    {"POST", "/v2/apps/p/restart /agora/restart/x /agora/restore/x"},
    {"PUT", "/v2/groups/g/versions/1"},
    {"PATCH", "/v2/apps/x /v2/groups/x /agora/tenants/p"},
    {"DELETE",
     "/v2/apps/p /v2/apps/x/tasks /v2/apps/x/tasks/t /v2/apps/g/web/tasks/t "
     "/v2/groups/x /v2/pods/g/web /v2/pods/x::instances/i "
     "/v2/pods/p::instances/i /v2/deployments/x /v2/queue/x/delay "
     "/agora/balancers/x /agora/frameworks/g/web /agora/deleted/g/web"}};
  auto before = stored;
  for (const auto& [method, list] : targets) {
    for (const auto& target : split_words(list, " ")) {
      auto got = request(method, target, "{}");
      EXPECT_EQ(got.status, 404) << method << " " << target;
      EXPECT_NE(got.body["message"].text(), "URI not found") << target;
    }
  }
  EXPECT_EQ(stored, before);
}

TEST_F(RoutesTest, BadRequestsSayWhyAndChangeNothing) {
  struct refused {
    std::string method;
    std::string target;
    std::string body;
    int status;
    std::string text;
  };
  const std::vector<refused> all{
    {"DELETE", "/v2/apps/g/web?dryRun=", "", 400, "true or false"},
    {"DELETE", "/v2/apps/g/web?dry_run=true", "", 400, "write dryRun"},
    {"DELETE", "/v2/apps/g/web?dryrun=true", "", 400, "write dryRun"},
    {"DELETE", "/v2/apps/g/web?rollbackAfter=nan", "", 400, "from 0.001"},
    {"PUT", "/v2/apps/g/web", "{'version':'1'}", 404, "in version 1"},
    {"PUT", "/v2/apps", "{}", 422, "must be an array"},
    {"PUT", "/v2/apps", "[{'id':'g/web'},{'id':'g/web'}]", 422, "twice"},
    {"PATCH", "/v2/apps", "[{'id':'g/web','mem':64},{'id':'x'}]", 404, "/x"},
    {"POST", "/v2/apps", "{'id':'p','cmd':'x'}", 409, "already exists"},
    {"POST", "/v2/pods", pod, 409, "already exists"},
    {"POST", "/agora/definitions", pod, 409, "exists already"},
    {"POST", "/v2/groups", "{'id':'g'}", 409, "already created"},
    {"PATCH", "/v2/groups/g", "{'apps':[]}", 422, "not by PATCH"},
    {"PUT", "/v2/pods/q", pod, 422, "id in the URL"},
    {"DELETE", "/v2/pods/p::instances", "{}", 422, "must be an array"},
    {"GET", "/v2/tasks?status=lost", "", 400, "running or staging"},
    {"POST", "/v2/tasks/delete", "{}", 422, "must be an array"},
    {"POST", "/v2/tasks/delete", "{'ids':['x']}", 400, "Invalid task id"},
    {"DELETE", "/v2/apps/g/web/tasks?scale=true&wipe=true", "", 400,
     "same time"},
    {"DELETE", "/v2/leader?backup=x", "", 400, "agora backup"},
    {"POST", "/v2/eventSubscriptions?callbackUrl=x", "", 422, "http"},
    {"DELETE", "/v2/eventSubscriptions", "", 422, "required"},
    {"POST", "/agora/restore/x?deletedAt=x", "", 400, "must be a time"},
    {"PUT", "/agora/balancers/a%20b", "{}", 400, "not valid"},
    {"POST", "/api/services", "{", 400, "Unable to decode"},
    {"POST", "/api/services", "[]", 400, "must be an object"},
    {"POST", "/api/services", "{'Id':'/'}", 400, "not the id"},
    {"PUT", "/api/services/a", "{'Id':'b'}", 400, "differ"},
    {"PUT", "/api/services/a", "{}", 400, "Acl is required"},
    {"PUT", "/api/services/a", "{'Config':{'a':1}}", 400, "must be text"},
    {"PUT", "/api/services/a", "{'Acl':'" + std::string(5000, 'a') + "'}", 400,
     "at most"},
    {"DELETE", "/api/services/a", "", 400, "no rule"}};
  auto before = stored;
  for (const auto& one : all) {
    auto got = request(one.method, one.target, one.body);
    EXPECT_EQ(got.status, one.status) << one.target << " " << one.body;
    EXPECT_THAT(got.raw.body, HasSubstr(one.text));
  }
  EXPECT_EQ(stored, before);
  EXPECT_FALSE(frontend->has_abdicated());
}

TEST_F(RoutesTest, PodIsShownKilledUpdatedAndDeleted) {
  auto shown = get("/v2/pods/p::status");
  EXPECT_EQ(shown["status"].text(), "STABLE");
  EXPECT_THAT(to_json(shown), HasSubstr("\"allocatedHostPort\":31"));
  auto ids = "['" + shown["instances"].items().at(0)["id"].text() + "']";
  request("DELETE", "/v2/pods/p::instances?dryRun=true", ids);
  EXPECT_TRUE(killed.empty());
  request("DELETE", "/v2/pods/p::instances", ids);
  EXPECT_EQ(killed.size(), 1U);
  EXPECT_EQ(get("/v2/pods/::status").items().at(0)["status"].text(),
            "DEGRADED");
  request("PUT", "/agora/definitions", "{'labels':{'a':'b'}," + pod.substr(1));
  EXPECT_THAT(events, testing::Contains("pod_updated_event"));
  auto first = get("/v2/pods/p::versions").items().at(1).text();
  EXPECT_EQ(to_json(get("/v2/pods/p::versions/" + first)),
            to_json(shown["spec"]));
  EXPECT_EQ(request("DELETE", "/v2/pods/p?force=true").status, 202);
  EXPECT_EQ(to_json(get("/v2/pods")), "[]");
}

TEST_F(RoutesTest, TasksAreChosenByStatusHostAndId) {
  EXPECT_EQ(get("/v2/apps/g/*/tasks?status=running")["tasks"].items().size(),
            1U);
  EXPECT_EQ(to_json(get("/v2/tasks?status=staging")["tasks"]), "[]");
  request("DELETE", "/v2/apps/g/web/tasks?host=other");
  request("DELETE", "/v2/apps/g/web/tasks?dryRun=true");
  EXPECT_TRUE(killed.empty());
  auto task = web_task();
  request("POST", "/v2/tasks/delete?wipe=true", "{'ids':['" + task + "']}");
  EXPECT_THAT(killed, testing::ElementsAre(task));
}

TEST_F(RoutesTest, AppEmbedsItsStatisticsAndLastFailure) {
  put("/g/web", "'instances':2");
  converge();
  auto failed = web_task();
  update(failed, v1::TASK_FAILED);
  auto app = get("/v2/apps/g/web?embed=app.taskStats")["app"];
  EXPECT_EQ(app["lastTaskFailure"]["taskId"].text(), failed);
  EXPECT_EQ(
    app["taskStats"]["totalSummary"]["stats"]["counts"]["healthy"].number(), 1);
  EXPECT_EQ(get("/agora/explain/g/web")["suspectTask"].text(), failed);
}

TEST_F(RoutesTest, ExplainSaysWhatAnInstanceWaitsFor) {
  put("/new", "'unreachableStrategy':'disabled',"
              "'cmd':'x','portDefinitions':[{'name':'p'}],'readinessChecks':[{'"
              "portName':'p'}]");
  auto task = offer().at(0);
  EXPECT_THAT(explanation_of("/new"), HasSubstr("take the launch"));
  update(task, v1::TASK_RUNNING);
  EXPECT_THAT(explanation_of("/new"), HasSubstr("not ready"));
  EXPECT_THAT(to_json(get("/v2/deployments")), HasSubstr(R"("ready":false)"));
  resubscribe();
  EXPECT_THAT(explanation_of("/new"), HasSubstr("not confirmed"));
  update(task, v1::TASK_UNREACHABLE);
  EXPECT_THAT(explanation_of("/new"), HasSubstr("unreachable agent"));
}

TEST_F(RoutesTest, AppReturnsToAListedVersion) {
  EXPECT_EQ(request("PATCH", "/v2/apps", "[{'id':'g/web','cmd':'y'}]").status,
            200);
  EXPECT_EQ(get("/v2/groups/g/apps").items().at(0)["cmd"].text(), "y");
  auto first = get("/v2/apps/g/web/versions")["versions"].items().at(1).text();
  EXPECT_EQ(get("/v2/apps/g/web/versions/" + first)["cmd"].text(), "x");
  put("/g/web", "'version':'" + first + "'");
  EXPECT_EQ(get("/v2/apps/g/*")["apps"].items().at(0)["cmd"].text(), "x");
}

TEST_F(RoutesTest, DryRunShowsTheDefinitionOrWhatItDeletes) {
  const std::string target = "/v2/apps/g/web?dryRun=true&embed=agora";
  auto before = stored;
  EXPECT_EQ(
    request("PUT", target, "{'mem':64}").body["definition"]["mem"].number(),
    64);
  EXPECT_THAT(to_json(request("DELETE", target).body["deletes"]),
              HasSubstr("/g/web"));
  EXPECT_EQ(stored, before);
}

TEST_F(RoutesTest, DeletedAppIsListedUntilItIsRestored) {
  request("DELETE", "/v2/apps/g/web");
  converge();
  EXPECT_THAT(get("/agora/explain/g/web")["message"].text(),
              HasSubstr("agora app restore"));
  EXPECT_EQ(request("POST", "/agora/restore/g/web?dryRun=true").status, 200);
  EXPECT_EQ(request("POST", "/agora/restore/g/web?rollbackAfter=x").status,
            400);
  EXPECT_EQ(get("/agora/deleted")["deleted"].items().size(), 1U);
  EXPECT_EQ(request("POST", "/agora/restore/g/web").status, 200);
  fail_over();
  EXPECT_TRUE(machine->view().context.table.deleted.records().empty());
  EXPECT_EQ(get("/v2/apps/g/web")["app"]["cmd"].text(), "x");
}

TEST_F(RoutesTest, QueueAndDeploymentsShowWhatDoesNotFit) {
  auto id = put("/big", "'cmd':'x','cpus':100");
  offer();
  auto queued = get("/v2/queue?embed=lastUnusedOffers")["queue"].items().at(0);
  EXPECT_THAT(to_json(queued["lastUnusedOffers"]),
              HasSubstr("InsufficientCpus"));
  EXPECT_EQ(request("DELETE", "/v2/deployments/" + id + "?dryRun=true").status,
            400);
  EXPECT_EQ(to_json(get("/v2/deployments").items().at(0)["affectedApps"]),
            "[\"/big\"]");
}

TEST_F(RoutesTest, RuleKeepsItsAgeUntilItsAclChanges) {
  auto changed_at = [&](const std::string& body) {
    pass(1);
    EXPECT_EQ(request("PUT", "/api/services/g/web", body).status, 200);
    fail_over();
    return machine->view().context.table.rules.at("/g/web").changed_at();
  };
  auto first = changed_at("{'acl':'path_beg /a'}");
  EXPECT_EQ(changed_at("{'Config':{'Acl':'path_beg /a','k':'v'}}"), first);
  EXPECT_GT(changed_at("{'Acl':'path_beg /b'}"), first);
  auto state = get("/api/state");
  EXPECT_EQ(state["Services"]["/g/web"]["Acl"].text(), "path_beg /b");
  EXPECT_EQ(state["Apps"].items().at(0)["MesosDnsId"].text(), "web-g");
  EXPECT_EQ(state["Apps"].items().at(0)["HealthCheckPath"].text(), "/up");
  request("DELETE", "/api/services/g/web");
  fail_over();
  EXPECT_EQ(to_json(get("/api/services")), "{}");
}

TEST_F(RoutesTest, CallbacksAreStoredOnceAndLimited) {
  const std::string target
    = "/v2/eventSubscriptions?callbackUrl=http://a.invalid/";
  for (int i = 0; i < 100; ++i)
    request("POST", target + std::to_string(i));
  EXPECT_EQ(request("POST", target + "0").status, 200);
  EXPECT_EQ(request("POST", target + "100").status, 422);
  EXPECT_EQ(request("DELETE", target + "1").body["eventType"].text(),
            "unsubscribe_event");
  fail_over();
  EXPECT_EQ(get("/v2/eventSubscriptions")["callbackUrls"].items().size(), 99U);
}

TEST_F(RoutesTest, EndpointsNameOnlyTheOutputsThatRouteAService) {
  request(
    "PUT", "/agora/balancers/lb",
    "{'outputs':[{'kind':'haproxy'},{'kind':'nginx'}],'findings':{'items':[{'"
    "id':'/g/web','kind':'LEFT_OUT','reason':'no','output':'nginx'}]}}");
  auto web = get("/agora/endpoints")["services"].items().at(0);
  EXPECT_EQ(to_json(web["balancers"]), "[\"lb/haproxy\"]");
  EXPECT_THAT(explanation_of("/g/web"),
              HasSubstr("lb/nginx leaves it out: no."));
  request("DELETE", "/agora/balancers/lb");
  EXPECT_EQ(to_json(get("/agora/endpoints")["balancers"]), "[]");
}

TEST_F(RoutesTest, StreamsGetOnlyTheirOwnEvents) {
  auto sequence = to_json(get("/agora/catalog")["sequence"]);
  EXPECT_EQ(request("GET", "/agora/catalog/events").status, 410);
  auto changes = send({"GET",
                       "/agora/catalog/events",
                       {{"Last-Event-ID", "-" + sequence}},
                       {},
                       {}});
  auto posts
    = send({"GET", "/v2/events?event_type=api_post_event", {}, {}, {}});
  put("/other", "'cmd':'x'");
  EXPECT_THAT(changes->response.body, HasSubstr("/other"));
  EXPECT_THAT(changes->response.body, Not(HasSubstr("api_post_event")));
  EXPECT_THAT(posts->response.body, HasSubstr("/other"));
  EXPECT_THAT(posts->response.body, Not(HasSubstr("deployment_info")));
  posts->has_client = false;
  api->keep_streams_alive();
  pass(0);
  auto recent = request("GET", "/agora/events").raw.body;
  EXPECT_THAT(recent, HasSubstr("event_stream_detached"));
  EXPECT_THAT(recent, Not(HasSubstr("catalog_change")));
}

// https://github.com/d2iq-archive/marathon/issues/1926
TEST_F(RoutesTest, StandbyClosesStreamsAndRedirectsNewOnes) {
  auto stream = send({"GET", "/v2/events", {}, {}, {}});
  EXPECT_THAT(request("GET", "/metrics/prometheus").raw.body,
              HasSubstr("agora_services_instances_running 2"));
  scheduler_role role{scheduler_role::kind::standby};
  role.holder.set_webui_url("http://a.invalid");
  frontend->set_role(role);
  EXPECT_EQ(stream.use_count(), 1);
  EXPECT_EQ(field_value(request("GET", "/v2/events?a").raw.headers, "Location"),
            "http://a.invalid/v2/events?a");
  auto gauges = get("/metrics")["gauges"];
  EXPECT_EQ(to_json(gauges["agora_services_active"]["value"]), "0");
  EXPECT_TRUE(gauges["agora_services_apps"].is_null());
}

TEST_F(RoutesTest, LeaderNamesItselfAndAbdicates) {
  EXPECT_EQ(get("/v2/info")["frameworkId"].text(), "own");
  EXPECT_EQ(get("/v2/leader")["leader"].text(), node.address);
  EXPECT_EQ(request("DELETE", "/v2/leader").status, 200);
  EXPECT_TRUE(frontend->has_abdicated());
}

TEST_F(RoutesTest, OnlyAppliedChangesAreAudited) {
  node.guard = std::make_shared<access_guard>(guard_options{});
  fail_over();
  auto who = std::make_shared<session::Principal>();
  auto ask
    = [&](const char* method, const char* target, const char* body = "") {
        http_request sent{method, target, {}, body, "peer"};
        sent.principal = who;
        return send(sent)->response;
      };
  who->set_level(session::Principal::VIEWER);
  EXPECT_EQ(ask("GET", "/v2/apps").status, 200);
  EXPECT_EQ(ask("DELETE", "/v2/apps/g/web").status, 403);
  who->set_level(session::Principal::ADMIN);
  EXPECT_EQ(ask("DELETE", "/v2/apps/x").status, 404);
  EXPECT_EQ(ask("DELETE", "/v2/apps/g/web?dryRun=true").status, 200);
  EXPECT_EQ(ask("PUT", "/agora/balancers/lb", R"({"findings":{}})").status,
            200);
  ask("POST", "/v2/apps", R"({"id":"new","cmd":"x"})");
  // This route has no dry run.
  EXPECT_EQ(ask("DELETE", "/agora/balancers/lb?dryRun=true").status, 400);
  EXPECT_LT(ask("DELETE", "/agora/balancers/lb").status, 300);
  std::vector<std::string> audited;
  for (const auto& record : node.guard->take_audit())
    audited.push_back(record.action() + " " + record.target());
  EXPECT_THAT(audited,
              testing::ElementsAre("create_app /v2/apps/new",
                                   "remove_balancer /agora/balancers/lb"));
}

} // namespace

} // namespace agora::service
