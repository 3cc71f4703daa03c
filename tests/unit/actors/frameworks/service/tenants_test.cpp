// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

#include <google/protobuf/text_format.h>

namespace agora::service {

namespace {

using testing::HasSubstr;
using child_status = v1::FrameworkStatus;

/// A root, with a master that the test plays.
class TenantsTest : public ServiceTest {
protected:
  TenantsTest() {
    scope.is_root = true;
    take_over();
  }

  /// A new scheduler, which is told of the children that exist.
  void take_over() {
    fail_over();
    v1::scheduler::Event event;
    event.mutable_frameworks()->set_begins_snapshot(true);
    event.mutable_frameworks()->set_ends_snapshot(true);
    event.mutable_frameworks()
      ->add_frameworks()
      ->mutable_framework_id()
      ->set_value("own");
    for (const auto& entry : children)
      *event.mutable_frameworks()->add_frameworks() = entry.second;
    machine->handle(event);
    pass(0);
  }

  void tell(const std::string& text) {
    v1::scheduler::Event event;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &event));
    machine->handle(event);
    pass(0);
  }

  void set_state(const std::string& name, child_status::State state,
                 const std::string& task = {}) {
    auto& child = children.at(name);
    child.set_state(state);
    if (!task.empty())
      child.mutable_lineage()->mutable_scheduler_task()->set_value(task);
    auto text = "frameworks {frameworks {" + child.DebugString() + "}}";
    if (state == child_status::ENDED)
      children.erase(name);
    tell(text);
  }

  /// Answers the one open call.
  void answer_call(const std::string& error = {}) {
    ASSERT_EQ(child_calls.size(), 1U);
    auto call = std::exchange(child_calls, {}).front();
    const auto& wanted = call.set_child().child();
    auto name = wanted.name() + call.remove_child().name();
    if (error.empty() && call.has_set_child()) {
      auto& child = children[name];
      child.mutable_framework_id()->set_value("id-" + name);
      child.set_role(wanted.role());
      auto& lineage = *child.mutable_lineage();
      lineage.mutable_parent_id()->set_value("own");
      lineage.set_path(name);
      lineage.set_scheduler_role(offered_role = wanted.role() + "/_scheduler");
      *lineage.mutable_declaration() = wanted;
      set_state(name,
                child.has_state() ? child.state() : child_status::STARTING);
    } else if (error.empty()) {
      set_state(name, child_status::ENDED);
    }
    tell("child_result {name: '" + name + "' request: "
         + std::to_string(call.set_child().request()
                          + call.remove_child().request())
         + (error.empty() ? "" : " error: '" + error + "'") + "}");
  }

  /// @returns the deployment's id.
  std::string change(const std::string& method, const std::string& path,
                     const std::string& body = {}) {
    auto got = request(method, path, body);
    EXPECT_EQ(got.status, 200) << got.raw.body;
    return got.body["deploymentId"].text();
  }

  std::string refusal_of(const std::string& method, const std::string& path,
                         const std::string& body = {}) {
    auto got = request(method, path, body);
    return got.status / 100 == 4 ? got.raw.body : "accepted";
  }

  /// @returns the task of its subscribed scheduler.
  std::string run_tenant(const std::string& name) {
    auto deployment
      = change("POST", "/agora/tenants", "{'id': '" + name + "'}");
    answer_call();
    auto task = offer().at(0);
    update(task, v1::TASK_RUNNING);
    EXPECT_EQ(outcome_of(deployment), "RUNNING");
    set_state(name, child_status::CONNECTED, task);
    EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
    return task;
  }

  std::string ports_of(const std::string& name) {
    return get("/agora/frameworks/" + name)["tenant"]["servicePorts"].text();
  }

  std::map<std::string, child_status> children;
};

TEST_F(TenantsTest, RecoveredTenantWithoutADefinitionGetsAScheduler) {
  offered_role = "shop/_scheduler";
  tell(R"(frameworks {frameworks {
    framework_id {value: 'lost'} state: DISCONNECTED has_own_catalog: true
    role: 'shop'
    lineage {parent_id {value: 'own'} path: 'shop' recovery_data: ''
      scheduler_role: 'shop/_scheduler'
      declaration {name: 'shop' role: 'shop'
        scheduler_resources [{key: 'cpus' value: 1}, {key: 'mem' value: 64}]
        tenancy {limits {key: 'cpus' value: 2} weight: 3}}}}})");
  EXPECT_TRUE(child_calls.empty()) << "its quota must not change";
  auto env = environment_of(tasks.at(offer().at(0)));
  EXPECT_EQ(env["AGORA_MANAGED_ID"], "lost");
  EXPECT_EQ(env["AGORA_SERVICE_PORTS"], "none");
  auto listed = machine->view().directory.tenants();
  ASSERT_EQ(listed.items_size(), 1);
  EXPECT_FALSE(listed.items(0).has_service_ports());
}

TEST_F(TenantsTest, AnswerWaitsForTheMastersVerdict) {
  awaits_master = true;
  auto first = send({"POST", "/agora/tenants", {}, R"({"id":"a"})", {}});
  EXPECT_EQ(first->response.status, 0);
  answer_call();
  EXPECT_EQ(first->response.status, 200);
  auto second = send({"POST", "/agora/tenants", {}, R"({"id":"b"})", {}});
  answer_call("no quota");
  EXPECT_EQ(second->response.status, 422);
  EXPECT_THAT(second->response.body, HasSubstr("no quota"));
}

TEST_F(TenantsTest, RequestsGoOnlyToASubscribedTenant) {
  const std::string stream = "/tenants/a/v2/events?x";
  EXPECT_EQ(request("GET", stream).status, 404);
  run_tenant("a");
  children["a"].set_has_own_catalog(true);
  children["a"].set_webui_url("http://a.invalid");
  set_state("a", child_status::CONNECTED);
  EXPECT_EQ(field_value(request("GET", stream).raw.headers, "Location"),
            "http://a.invalid/v2/events?x");
  EXPECT_THAT(request("GET", "/metrics/prometheus").raw.body,
              testing::ContainsRegex("framework_subscribed[^ ]*id-a[^ ]* 1"));
  set_state("a", child_status::DISCONNECTED);
  EXPECT_EQ(request("GET", stream).status, 503);
  fail_over();
  EXPECT_EQ(request("GET", stream).status, 503);
  EXPECT_EQ(request("GET", "/agora/catalog").status, 503);
  EXPECT_EQ(request("POST", "/agora/tenants", "{'id':'b'}").status, 503);
}

TEST_F(TenantsTest, SchedulerIsReachedOnlyAtItsTask) {
  auto task = run_tenant("a");
  tell("frameworks {placements {tasks {framework_id: 'own' task_id: '" + task
       + "' hostname: 'agent' ports {first: 7 last: 7}}}}");
  auto url_for = [this](const std::string& announced) {
    children["a"].set_webui_url(announced);
    set_state("a", child_status::CONNECTED);
    return machine->view().directory.tenants().items(0).url();
  };
  EXPECT_EQ(url_for("https://other.invalid:7/x"), "https://agent:7");
  EXPECT_EQ(url_for("https://agent:8"), "");
}

TEST_F(TenantsTest, ClaimKeepsItsDateUntilItChanges) {
  scope.checks_tenants = true;
  auto date_after = [this](const std::string& digest) {
    take_over();
    pass(10);
    change("PUT", "/agora/balancers/b",
           "{'findings': {}, 'claims': [{'id': 'a/web', 'digest': '" + digest
             + "'}]}");
    take_over();
    auto facts = machine->view().all_facts();
    return facts.claims().empty() ? 0 : facts.claims(0).since();
  };
  auto first = date_after("x");
  EXPECT_GT(first, 0);
  EXPECT_EQ(date_after("x"), first);
  EXPECT_GT(date_after("y"), first);
  EXPECT_EQ(date_after(""), 0);
}

TEST_F(TenantsTest, NewSchedulerFinishesACreation) {
  change("POST", "/agora/tenants", "{'id': 'a'}");
  EXPECT_TRUE(offer().empty());
  child_calls.clear();
  take_over();
  answer_call();
  auto given = environment_of(tasks.at(offer().at(0)));
  EXPECT_EQ(given["AGORA_MANAGED_ID"], "id-a");
  EXPECT_EQ(given["AGORA_MANAGED_ROLE"], "a");
  EXPECT_EQ(given["AGORA_SERVICE_PORTS"], "29800-29999");
  take_over();
  EXPECT_TRUE(child_calls.empty());
  EXPECT_THAT(refusal_of("POST", "/agora/tenants", "{'id': 'a'}"),
              HasSubstr("exists already"));
}

TEST_F(TenantsTest, WhatTheMasterRefusesIsRolledBack) {
  auto creation = change("POST", "/agora/tenants", "{'id': 'b'}");
  answer_call("too much");
  EXPECT_THAT(get("/agora/deployments/" + creation)["reason"].text(),
              HasSubstr("too much"));
  EXPECT_EQ(request("GET", "/v2/apps/b").status, 404);
  run_tenant("a");
  change("PATCH", "/agora/tenants/a", "{'cpus': 99}");
  answer_call("too much");
  EXPECT_EQ(get("/v2/apps/a")["app"]["cpus"].number(), 0.1);
  EXPECT_TRUE(killed.empty());
  EXPECT_TRUE(child_calls.empty());
}

TEST_F(TenantsTest, QuotaChangesWithoutARestartAndAnUpgradeStopsFirst) {
  auto task = run_tenant("a");
  auto deployment = change("PATCH", "/agora/tenants/a",
                           "{'tenant': {'limits': {'cpus': 4}}}");
  EXPECT_EQ(child_calls.at(0).set_child().child().tenancy().limits().at("cpus"),
            4);
  answer_call();
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
  EXPECT_TRUE(killed.empty());
  change("POST", "/agora/restart/a");
  EXPECT_THAT(killed, testing::ElementsAre(task));
  EXPECT_TRUE(offer().empty());
  update(task, v1::TASK_KILLED);
  EXPECT_EQ(offer().size(), 1U);
}

TEST_F(TenantsTest, UnsubscribedSchedulerIsReplacedOnAnotherAgent) {
  auto task = run_tenant("a");
  set_state("a", child_status::DISCONNECTED);
  pass(4'000);
  set_state("a", child_status::CONNECTED);
  pass(60'000);
  set_state("a", child_status::DISCONNECTED);
  // A parent that is cut off itself does not judge.
  machine->disconnected();
  pass(60'000);
  take_over();
  pass(4'999);
  EXPECT_TRUE(killed.empty());
  pass(1);
  EXPECT_THAT(killed, testing::ElementsAre(task));
  pass(1'000);
  auto all = std::exchange(agents, {{host_of(tasks.at(task))}});
  EXPECT_TRUE(offer().empty());
  agents = all;
  auto next = offer().at(0);
  update(next, v1::TASK_RUNNING);
  pass(60'000);
  EXPECT_TRUE(killed.contains(next));
  EXPECT_THAT(to_json(get("/agora/explain/a")),
              HasSubstr("did not subscribe in time"));
}

TEST_F(TenantsTest, OnlyARemovalEndsAFramework) {
  auto task = run_tenant("a");
  EXPECT_THAT(refusal_of("DELETE", "/v2/apps/a"),
              HasSubstr("agora tenant remove"));
  EXPECT_THAT(refusal_of("DELETE", "/v2/groups/"),
              HasSubstr("agora tenant remove"));
  EXPECT_THAT(
    refusal_of("PUT", "/v2/apps/a?partialUpdate=false", "{'cmd': 'x'}"),
    HasSubstr("is a tenant"));
  change("DELETE", "/agora/frameworks/a");
  answer_call("it has children");
  EXPECT_TRUE(killed.empty());
  change("DELETE", "/agora/frameworks/a?recursive=true");
  child_calls.clear();
  take_over();
  EXPECT_TRUE(child_calls.at(0).remove_child().recursive());
  answer_call();
  update(task, v1::TASK_KILLED);
  EXPECT_FALSE(stored.contains("child/a") || stored.contains("service/a"));
}

TEST_F(TenantsTest, FrameworkThatEndedWhileItsParentWasAwayIsNotRunAgain) {
  auto deployment = change("PUT", "/agora/frameworks/job", "{'cmd': 'x'}");
  answer_call();
  auto task = offer().at(0);
  children.clear();
  take_over();
  update(task, v1::TASK_FINISHED);
  pass(60'000);
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
  EXPECT_TRUE(child_calls.empty());
  EXPECT_FALSE(stored.contains("service/job"));
}

TEST_F(TenantsTest, TenantThatIsCreatedAgainDuringItsRemovalIsKept) {
  run_tenant("a");
  change("DELETE", "/agora/frameworks/a");
  change("POST", "/agora/tenants?force=true", "{'id': 'a'}");
  child_calls.clear();
  children.clear();
  take_over();
  EXPECT_TRUE(child_calls.at(0).has_set_child());
}

TEST_F(TenantsTest, MarathonClientsSeeAPlainAppAndCanSendItBack) {
  run_tenant("a");
  auto app = get("/v2/apps/a")["app"];
  EXPECT_TRUE(app["tenant"].is_null() && app["failover"].is_null());
  change("PUT", "/v2/apps/a?partialUpdate=false", to_json(app));
  change("PUT", "/v2/apps/a", "{'instances': 1}");
  EXPECT_EQ(ports_of("a"), "29800-29999");
  EXPECT_TRUE(killed.empty() && child_calls.empty());
}

TEST_F(TenantsTest, ServicePortsOfTenantsAreDisjoint) {
  put("/own", "'cmd': 'x', 'instances': 0, 'ports': [29990], 'labels': "
              "{'HAPROXY_0_PORT': '81'}");
  run_tenant("a");
  run_tenant("b");
  EXPECT_EQ(ports_of("a"), "29799-29989,29991-29999");
  EXPECT_EQ(ports_of("b"), "29599-29798");
  EXPECT_THAT(refusal_of("PUT", "/v2/apps/x", "{'cmd': 'x', 'ports': [29600]}"),
              HasSubstr("belongs to a tenant"));
  EXPECT_THAT(refusal_of("PATCH", "/agora/tenants/b",
                         "{'tenant': {'servicePorts': '29989-29990'}}"),
              HasSubstr("29989-29990: in use"));
  EXPECT_THAT(refusal_of("PATCH", "/agora/tenants/b",
                         "{'tenant': {'servicePorts': '81'}}"),
              HasSubstr("81: in use"));
  change("PATCH", "/agora/tenants/b", "{'tenant': {'servicePorts': '80'}}");
  EXPECT_EQ(ports_of("b"), "80,29599-29798");
}

TEST_F(TenantsTest, TenantStaysWithinItsRoleAndItsPorts) {
  scope = {
    .path = "a", .role = "a", .service_ports = *parse_service_ports("100-101")};
  take_over();
  put("/web", "'cmd': 'x'");
  auto app = get("/v2/apps/web")["app"];
  EXPECT_EQ(app["role"].text(), "a");
  EXPECT_EQ(to_json(app["ports"]), "[100]");
  for (const auto& [fields, reason] : std::map<std::string, std::string>{
         {"'role': 'ab'", "outside of role a"},
         {"'role': 'a/_scheduler'", "kept for"},
         {"'ports': [102]", "which are 100-101"},
         {"'labels': {'HAPROXY_0_PORT': ' 80'}", "which are 100-101"},
         {"'ports': [0, 0]", "no service port is free"},
         {"'failover': {}, 'instances': 2", "one scheduler"},
         {"'failover': {}, 'role': 'b'", "outside of role a"}})
    EXPECT_THAT(refusal_of("PUT", "/v2/apps/x", "{'cmd': 'x', " + fields + "}"),
                HasSubstr(reason));
  EXPECT_THAT(refusal_of("POST", "/agora/tenants", "{'id': 'v2'}"),
              HasSubstr("cannot name a tenant"));
}

TEST_F(TenantsTest, CatalogHasTenantsApisAndAnnouncedTasks) {
  run_tenant("a");
  get("/agora/catalog");
  tell("frameworks {frameworks {framework_id {value: 'f'} name: 'My Spark' "
       "state: CONNECTED webui_url: 'http://h:4040/ui'}"
       "tasks {framework_id {value: 'f'} task_id {value: 't'} state: "
       "TASK_RUNNING hostname: 'h' discovery {visibility: EXTERNAL name: 'Db'"
       " ports {ports {number: 5}} labels {labels {key: 'HAPROXY_0_PORT' "
       "value: '80'} labels {key: 'HAPROXY_0_VHOST' value: 'db'}}}}}");
  ASSERT_EQ(catalog_changes.size(), 2U);
  EXPECT_EQ(catalog_changes[0].id(), "/frameworks/my-spark");
  EXPECT_EQ(catalog_changes[0].instances(0).ports(0), 4040U);
  EXPECT_EQ(catalog_changes[1].id(), "/tasks/my-spark/db");
  EXPECT_EQ(catalog_changes[1].instances(0).state(), catalog::Instance::READY);
  EXPECT_EQ(catalog_changes[1].definition().labels_size(), 1);
  tell("frameworks {frameworks {framework_id {value: 'f'} state: ENDED}}");
  EXPECT_TRUE(catalog_changes.at(2).removed()
              && catalog_changes.at(3).removed());
  EXPECT_EQ(
    get("/agora/catalog")["tenants"]["items"].items().at(0)["framework"].text(),
    "a");
  // Also without its flag, a root serves no catalog that lacks its tenants.
  scope = {};
  fail_over();
  EXPECT_EQ(request("GET", "/agora/catalog").status, 503);
}

} // namespace

} // namespace agora::service
