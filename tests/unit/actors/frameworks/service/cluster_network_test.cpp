// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/network/network_keys.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

#include "agora/network/services.pb.h"

namespace agora::service {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class ClusterNetworkTest : public ServiceTest {
protected:
  ClusterNetworkTest() {
    for (auto& one : agents) {
      one.cpus = 100;
      one.features.set_cgroups("v2");
      one.features.add_networks("cluster");
    }
  }

  network_records stored_below(std::string_view prefix) const {
    auto records = stored;
    std::erase_if(records, [&](const auto& entry) {
      return !entry.first.starts_with(prefix);
    });
    return records;
  }

  template <class Record>
  static std::string text_of_record(const std::string& bytes, Record record) {
    EXPECT_TRUE(record.ParseFromString(bytes));
    auto text = record.ShortDebugString();
    std::erase(text, '"');
    return text;
  }

  /// The record of /shop/db.
  std::string published() const {
    auto found = stored.find("agora.network/service/shop/db");
    return found == stored.end()
             ? "none"
             : text_of_record(found->second, network::ServiceRecord{});
  }

  /// How often each record of an instance is stored, from its state on.
  counts members() const {
    counts all;
    for (const auto& entry : stored_below(network::instance_key)) {
      auto text = text_of_record(entry.second, network::InstanceRecord{});
      ++all[text.substr(text.find("state: ") + 7)];
    }
    return all;
  }

  /// As the master does once the connections have ended.
  bool report_drained() {
    v1::scheduler::Event event;
    event.set_type(v1::scheduler::Event::DRAINED);
    for (const auto& [key, value] : stored_below(network::instance_key))
      if (network::InstanceRecord one;
          one.ParseFromString(value)
          && one.state() == network::InstanceRecord::DRAINING)
        event.add_drained()->set_value(
          key.substr(network::instance_key.size()));
    handle(event);
    return !event.drained().empty();
  }

  void roll_out() {
    converge();
    while (report_drained())
      converge();
  }

  void deploy(const std::string& fields) {
    put("/shop/db", "'cmd':'v1','network':'cluster'," + fields);
    roll_out();
  }

  void take_random_step(std::mt19937& random);
};

TEST_F(ClusterNetworkTest, OtherAppsHaveNoKeys) {
  put("/web", "'cmd':'x','allow':['*']");
  // An operator's own CNI network may have that name.
  const auto part = "/" + std::string(62, 'a');
  put(part + part + part, "'cmd':'x','networks':[{'name':'cluster'}]");
  put("/second", "'cmd':'x','networks':[{'name':'n'},{'name':'cluster'}]");
  converge();
  EXPECT_EQ(tasks.size(), 2U);
  for (const auto& entry : tasks)
    for (const auto& joined : entry.second.container().network_infos())
      EXPECT_FALSE(joined.has_labels());
  EXPECT_THAT(stored_below(network::key_prefix), IsEmpty());
}

TEST_F(ClusterNetworkTest, TheRecordsLastAsLongAsTheApp) {
  deploy("'instances':0,'numbered':true,'health':'/"
         "','allow':['web'],'bandwidth':'50Mbit'");
  EXPECT_EQ(published(), "policy { allow: /shop/web }");
  put("/shop/db", "'instances':1");
  auto task = offer().at(0);
  EXPECT_EQ(
    tasks[task].container().network_infos(0).labels().ShortDebugString(),
    R"(labels { key: "agora/bandwidth" value: "50000000" } )"
    R"(labels { key: "agora/closed" value: "true" } )"
    R"(labels { key: "agora/name" value: "/shop/db" })");
  EXPECT_EQ(members(), (counts{{"NOT_READY number: 0", 1}}));
  report_health(task, true);
  EXPECT_EQ(members(), (counts{{"READY number: 0", 1}}));
  request("DELETE", "/v2/apps/shop/db?force=true");
  report_drained();
  EXPECT_EQ(published(), "policy { allow: /shop/web }");
  converge();
  EXPECT_THAT(stored_below(network::key_prefix), IsEmpty());
}

TEST_F(ClusterNetworkTest, AnEmptyPolicyRestartsNothingAndSurvivesUpdates) {
  deploy("'port':80");
  auto task = tasks.begin()->first;
  EXPECT_EQ(published(), "");
  put("/shop/db", "'allow':[]");
  auto answered
    = to_json(get("/v2/apps/shop/db").take("app").set("instances", 2));
  EXPECT_EQ(
    request("PUT", "/v2/apps/shop/db?partialUpdate=false", answered).status,
    200);
  EXPECT_EQ(
    request("PATCH", "/v2/apps/shop/db?force=true", "{'instances':3}").status,
    200);
  roll_out();
  EXPECT_EQ(published(), "policy { }");
  EXPECT_TRUE(tasks.contains(task));
}

TEST_F(ClusterNetworkTest, OldInstancesKeepThePolicyWhileTheAppLeaves) {
  deploy("'port':80");
  put("/shop/db", "'allow':['*']");
  put("/shop/db", "'network':'host'");
  converge();
  EXPECT_EQ(published(), "policy { allow: * }");
  EXPECT_EQ(members(), (counts{{"DRAINING", 1}}));
  roll_out();
  EXPECT_EQ(published(), "none");
}

TEST_F(ClusterNetworkTest, AKillWaitsForTheDrainOrItsTimeout) {
  deploy("'ports':[],'instances':2");
  put("/shop/db", "'instances':1");
  EXPECT_THAT(explanation_of("/shop/db"), HasSubstr("cluster network"));
  fail_over();
  for (const auto& entry : tasks)
    report_health(entry.first, true);
  EXPECT_THAT(killed, IsEmpty());
  report_drained();
  EXPECT_EQ(killed.size(), 1U);
  put("/shop/db", "'instances':0");
  EXPECT_EQ(killed.size(), 1U);
  pass(drain_timeout.count());
  EXPECT_EQ(killed.size(), 2U);
}

TEST_F(ClusterNetworkTest, AKillWaitsForBalancersToo) {
  deploy("'port':80");
  request("PUT", "/agora/balancers/a", "{'findings':{}}");
  put("/shop/db", "'instances':0");
  EXPECT_TRUE(report_drained());
  EXPECT_THAT(killed, IsEmpty());
}

TEST_F(ClusterNetworkTest, ACanaryGetsItsShareWithoutABalancer) {
  deploy("'health':'/"
         "','canary':{'steps':[{'percent':0},{'percent':10},{'percent':100}]}");
  put("/shop/db", "'cmd':'v2'");
  converge();
  EXPECT_EQ(members(),
            (counts{{"READY", 1}, {"NOT_READY is_canary: true", 1}}));
  request("POST", "/agora/promote/shop/db");
  converge();
  EXPECT_EQ(published(), "canary_percent: 10");
  EXPECT_EQ(members(), (counts{{"READY", 1}, {"READY is_canary: true", 1}}));
  request("POST", "/agora/promote/shop/db");
  converge();
  EXPECT_EQ(members(),
            (counts{{"NOT_READY", 1}, {"READY is_canary: true", 1}}));
}

TEST_F(ClusterNetworkTest, TheCheckJobIsAdmittedDuringACanary) {
  deploy("'allow':[],'canary':{'check':'/smoke','steps':[{'percent':10}]}");
  EXPECT_EQ(published(), "policy { }");
  put("/shop/db", "'cmd':'v2'");
  EXPECT_EQ(published(), "policy { allow: /smoke }");
}

TEST_F(ClusterNetworkTest, APodIsListedByATaskThatRuns) {
  auto got = request("POST", "/v2/pods", R"({
    'id':'/shop/db','network':'cluster','allow':[],'containers':[
      {'name':'init','exec':{'command':{'shell':'x'}}},
      {'name':'main','exec':{'command':{'shell':'x'}},'endpoints':[
        {'name':'p','containerPort':81,'labels':{'VIP_0':'/a/b:80'}}]}]})");
  ASSERT_EQ(got.status, 201) << got.raw.body;
  converge();
  update(std::string{tasks.begin()->first}, v1::TASK_FINISHED);
  EXPECT_EQ(published(), "policy { } vips { name: ab port: 80 port_index: 0 }");
  EXPECT_EQ(members(), (counts{{"READY ports: 81", 1}}));
  EXPECT_TRUE(
    stored.contains("agora.network/instance/" + tasks.begin()->first));
}

TEST_F(ClusterNetworkTest, BalancersGetOnlyThePortsThatAskForThem) {
  auto labels = [&] {
    return to_json(request("GET", "/agora/catalog")
                     .body["services"]
                     .items()
                     .at(0)["definition"]["labels"]);
  };
  deploy("'ports':[0,0],'labels':{'HAPROXY_1_PORT':'81'}");
  const std::string asked = R"({"key":"HAPROXY_1_PORT","value":"81"}])";
  EXPECT_EQ(labels(),
            R"([{"key":"HAPROXY_0_ENABLED","value":"false"},)" + asked);
  request("POST", "/api/services", "{'id':'/shop/db','acl':'path_beg /db'}");
  EXPECT_EQ(labels(), "[" + asked);
}

TEST_F(ClusterNetworkTest, RefusesAnIdThatItsKeysCannotHold) {
  const auto part = "/" + std::string(59, 'a');
  const auto id = part + part + part;
  put(id, "'cmd':'x','network':'cluster'");
  converge();
  EXPECT_THAT(stored_below(network::instance_key),
              testing::ElementsAre(testing::Key(testing::SizeIs(255))));
  EXPECT_THAT(
    request("PUT", "/v2/apps" + id + "a", "{'cmd':'x','network':'cluster'}")
      .raw.body,
    HasSubstr("180 characters"));
}

TEST_F(ClusterNetworkTest, ANewSchedulerRepairsTheKeys) {
  deploy("'instances':2");
  auto right = stored_below(network::key_prefix);
  stored.erase(right.begin()->first);
  stored["agora.network/service/gone"] = "";
  stored["agora.network/instance/odd"] = "";
  fail_over();
  EXPECT_EQ(stored_below(network::key_prefix), right);
}

void ClusterNetworkTest::take_random_step(std::mt19937& random) {
  auto one_of = [&](const std::vector<std::string>& all) {
    return all[random() % all.size()];
  };
  auto id = one_of({"/a", "/b"});
  auto action = random() % 12;
  if (action < 2) {
    auto command = one_of({"'cmd':'v1',", "'cmd':'v2',"});
    auto change
      = one_of({"'network':'cluster'", "'network':'cluster','allow':[]",
                "'network':'host'", "'instances':3", "'instances':0",
                "'canary':{'steps':[{'percent':10}]}"});
    // Only a whole definition takes an app with `allow` off the network.
    auto got = request(
      "PUT",
      "/v2/apps" + id + "?force=true"
        + (change == "'network':'host'" ? "&partialUpdate=false" : ""),
      "{" + command + change + "}");
    EXPECT_EQ(got.status / 100, 2) << got.raw.body;
  } else if (action == 2) {
    request("POST", "/agora/promote" + id);
  } else if (action == 3 && random() % 3 == 0) {
    request("DELETE", "/v2/apps" + id + "?force=true");
  } else if (action == 4) {
    fail_over();
  } else if (action == 5) {
    report_drained();
  } else if (action == 6) {
    pass(4'000);
  } else if (action == 7 || tasks.empty()) {
    offer();
  } else {
    auto task
      = std::next(tasks.begin(), static_cast<int>(random() % tasks.size()))
          ->first;
    auto mishap = random() % 2 == 0 ? v1::TASK_FAILED : v1::TASK_UNREACHABLE;
    update(task, killed.contains(task) ? v1::TASK_KILLED
                 : action == 8         ? mishap
                                       : v1::TASK_RUNNING);
  }
}

TEST_F(ClusterNetworkTest, TheKeysEqualTheTableAfterEachStep) {
  std::mt19937 random{1};
  std::set<std::string> seen;
  for (int step = 0; step < 3'000; ++step) {
    SCOPED_TRACE(step);
    take_random_step(random);
    const auto& table = machine->view().context.table;
    network_records wanted;
    for (const auto& [id, service] : table.services) {
      wanted.merge(network_records_of(table, service));
      for (const auto& [name, one] : service.instances) {
        auto task = task_id_of(name, one.record.tasks(0));
        auto joins = !tasks.at(task).container().network_infos().empty();
        ASSERT_EQ(stored.contains("agora.network/instance/" + task), joins);
        ASSERT_TRUE(!joins || stored.contains("agora.network/service" + id));
      }
    }
    ASSERT_EQ(stored_below(network::key_prefix), wanted);
    for (const auto& entry : members())
      seen.insert(entry.first);
  }
  EXPECT_THAT(seen, testing::IsSupersetOf({"READY", "NOT_READY", "DRAINING"}));
}

} // namespace
} // namespace agora::service
