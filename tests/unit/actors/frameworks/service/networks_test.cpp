// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/catalog_publisher.hpp"
#include "actors/frameworks/service/codec/short_form.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// Only agent "b" has the networks "dev" and "data".
class NamedNetworksTest : public ServiceTest {
protected:
  using text_pairs = std::vector<std::pair<std::string, std::string>>;

  NamedNetworksTest() {
    for (auto& one : agents)
      one.features.set_cgroups("v2");
    for (const auto* name : {"dev", "data"})
      agents[1].features.add_networks(name);
  }

  /// @param addresses Networks, each with an address.
  void run_at(const std::string& task, const text_pairs& addresses) {
    update(task, v1::TASK_RUNNING, [&](v1::TaskStatus& news) {
      news.set_healthy(true);
      for (const auto& [name, ip] : addresses) {
        auto& network = *news.mutable_container_status()->add_network_infos();
        network.set_name(name);
        network.add_ip_addresses()->set_ip_address(ip);
      }
    });
  }

  const service_table& stored_table() const {
    return machine->view().context.table;
  }

  catalog::Instance listed(const std::string& id) const {
    return catalog_entry(stored_table(), *stored_table().find(id))
      .value_or(catalog::Service{})
      .instances()
      .at(0);
  }

  static std::string plain(const json_value& value) {
    auto text = to_json(value);
    std::erase(text, '"');
    return text;
  }

  /// The errors, or else the definition as `agora export` has it.
  std::string read_as(const std::string& fields) {
    auto id = "/app" + std::to_string(++apps_);
    auto got = request("PUT", "/v2/apps" + id, "{'cmd':'x'," + fields + "}");
    const auto* spec = stored_table().target_of(id);
    return plain(spec != nullptr ? short_form(*spec) : got.body);
  }

  void allow(const std::vector<std::string>& networks) {
    v1::scheduler::Event event;
    auto& grant
      = *event.mutable_frameworks()->mutable_network_grants()->add_items();
    grant.set_role("shop");
    grant.mutable_networks()->Assign(networks.begin(), networks.end());
    handle(event);
  }

  const std::string on_dev = "'cmd':'x','networks':[{'name':'dev'}],";
  const std::string port_80
    = "'container':{'portMappings':[{'containerPort':80}]}";

private:
  int apps_ = 0;
};

// clang-format off
TEST_F(NamedNetworksTest, ReadsEveryFormAndNamesMistakes) {
  const std::string dev = "networks:[{mode:container,name:dev}]";
  for (const auto& [fields, expected] : text_pairs{
    {"'networks':[{'name':'dev'}]", dev},
    {"'ipAddress':{'networkName':'dev'},'container':{'docker':{'image':'i','network':'USER'}}", dev},
    {"'networks':[{'name':'dev'}],'container':{'docker':{'image':'i','network':'USER'}}", dev},
    // marathon-lb's issue 365.
    {"'container':{'docker':{'image':'i','network':'BRIDGE','parameters':[{'key':'net','value':'dev'}]}}", dev},
    {"'ipAddress':{'networkName':'dev','labels':{'a':'b'}}", "name:dev,labels:{a:b}"},
    {"'ipAddress':{'networkName':'dev'},'ports':[]", "portMappings:[]"},
    {"'ipAddress':{'networkName':'dev'},'ports':[77]", "portMappings:[{servicePort:77}]"},
    {"'networks':[{'name':'dev'}],'container':{'portMappings':[{'hostPort':0}]}", "hostPort:0"},
    {"'networks':[{'mode':'container','name':'mesos-bridge'}]", "[{mode:container/bridge}]"},
    {"'networks':[{'mode':'container'}]", "--default-network"},
    {"'networks':[{'mode':'overlay'}]", "mode must be"},
    {"'networks':[{'name':'../x'}]", "must be 1 to 64 letters"},
    {"'networks':[{'name':'a'},{'name':'a'}]", "different names"},
    {"'networks':[{'name':'a'},{'mode':'host'}]", "one mode"},
    {"'networks':[{'name':'a'},{'name':'b'}],'container':{'portMappings':[{'hostPort':0}]}", "needs one of them"},
    {"'networks':[{'name':'a'}],'container':{'portMappings':[{'networkNames':['b']}]}", "a port has in networkNames"},
    {"'networks':[{'name':'a'}],'ipAddress':{'networkName':'b'}", "contradicts networks"},
    {"'ipAddress':{'networkName':'a','discovery':{'ports':80}}", "array of ports"}})
    EXPECT_THAT(read_as(fields), HasSubstr(expected)) << fields;
}
// clang-format on

TEST_F(NamedNetworksTest, TheDefaultNameIsStoredWithTheDefinition) {
  scope.default_network = "dev";
  fail_over();
  EXPECT_THAT(read_as("'networks':[{'mode':'container'}]"),
              HasSubstr("name:dev"));
}

TEST_F(NamedNetworksTest, WaitsAndSaysWhyUntilAnAgentHasTheNetwork) {
  put("/web", "'cmd':'x','instances':2,'networks':[{'name':'new'}]");
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_THAT(to_json(get("/agora/explain/web")),
              HasSubstr("lacks network:new"));
  agents[2].features.add_networks("new");
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"c", 2}}));
}

// Marathon's issues 3591 and 4620.
TEST_F(NamedNetworksTest, ChecksADiscoveryPortAndTakesNoHostPort) {
  put("/web",
      "'cmd':'x','ipAddress':{'networkName':'dev','discovery':{'ports':"
      "[{'number':80,'name':'http'}]}},'healthChecks':[{'portIndex':0}],"
      "'readinessChecks':[{'portName':'http'}]");
  const auto& task = tasks.at(offer().at(0));
  EXPECT_EQ(task.health_check().http().port(), 80U);
  EXPECT_EQ(task.check().http().port(), 80U);
  EXPECT_EQ(task.discovery().ports().ports(0).number(), 80U);
  EXPECT_EQ(std::ranges::count(task.resources(), "ports", &v1::Resource::name),
            0);
  for (const auto* name : {"PORT0", "PORT_80", "PORT_HTTP"})
    EXPECT_EQ(environment_of(task)[name], "80");
}

TEST_F(NamedNetworksTest, MapsAndRoutesOnTheNetworkThatAPortNames) {
  put("/web", "'cmd':'x','networks':[{'name':'dev'},{'name':'data'}],"
              "'container':{'portMappings':[{},{'containerPort':80,"
              "'hostPort':31005,'networkNames':['data']}]}");
  auto id = offer().at(0);
  const auto& networks = tasks.at(id).container().network_infos();
  EXPECT_THAT(networks[0].port_mappings(), IsEmpty());
  EXPECT_EQ(networks[1].port_mappings_size(), 1);
  EXPECT_EQ(environment_of(tasks.at(id))["PORTS"], "31005,61000");
  run_at(id, {{"dev", "10.1.0.2"}, {"data", "10.2.0.2"}});
  auto one = listed("/web");
  EXPECT_EQ(one.task_address(), "10.2.0.2");
  EXPECT_THAT(one.task_ports(), ElementsAre(61'000, 80));
  EXPECT_THAT(one.ports(), ElementsAre(0, 31'005));
}

// Marathon's issue 3907.
TEST_F(NamedNetworksTest, KeepsTheAddressThroughHealthUpdatesAndAFailover) {
  put("/web", on_dev + port_80);
  auto id = offer().at(0);
  run_at(id, {{"dev", "10.1.0.2"}});
  run_at(id, {{"", "10.0.0.1"}});
  report_health(id, true);
  fail_over();
  EXPECT_EQ(listed("/web").task_address(), "10.1.0.2");
  EXPECT_THAT(
    plain(get("/v2/apps/web/tasks")),
    HasSubstr("ipAddresses:[{ipAddress:10.1.0.2,protocol:IPv4}],ports:[]"));
}

// Marathon's issue 2870.
TEST_F(NamedNetworksTest, ABridgedInstanceIsReachedThroughItsHost) {
  put("/web", "'cmd':'x','networks':[{'mode':'container/bridge'}]," + port_80);
  run_at(offer().at(0), {{"", "172.17.0.2"}});
  EXPECT_FALSE(listed("/web").has_task_address());
}

TEST_F(NamedNetworksTest, AddingAHostPortRestartsTheInstances) {
  put("/web", on_dev + port_80);
  converge();
  put("/web",
      "'container':{'portMappings':[{'containerPort':80,'hostPort':0}]}");
  converge();
  EXPECT_NE(listed("/web").ports(0), 0U);
}

TEST_F(NamedNetworksTest, APodTakesOnlyTheHostPortsThatItAsksFor) {
  auto made = request(
    "POST", "/v2/pods",
    "{'id':'/pod','networks':[{'name':'dev'}],'containers':[{'name':'c',"
    "'resources':{'cpus':0.1,'mem':32},'exec':{'command':{'shell':'x'}},"
    "'endpoints':[{'name':'a','containerPort':80},"
    "{'name':'b','containerPort':81,'hostPort':0}]}]}");
  ASSERT_EQ(made.status, 201) << made.raw.body;
  auto id = offer().at(0);
  auto env = environment_of(tasks.at(id));
  EXPECT_EQ(env["ENDPOINT_A"], "80");
  EXPECT_FALSE(env.contains("EP_HOST_A"));
  EXPECT_TRUE(env.contains("EP_HOST_B"));
  run_at(id, {{"dev", "10.1.0.2"}});
  EXPECT_THAT(listed("/pod").task_ports(), ElementsAre(80, 81));
  EXPECT_THAT(plain(get("/v2/pods/pod::status")),
              HasSubstr("addresses:[10.1.0.2],name:dev"));
  EXPECT_THAT(
    plain(short_form(*stored_table().target_of("/pod"))),
    HasSubstr("containerPort:80},{name:b,containerPort:81,hostPort:0}"));
}

TEST_F(NamedNetworksTest, AnAddressListWaitsForTheTasksAddress) {
  put("/db", on_dev + "'numbered':true," + port_80);
  auto id = offer().at(0);
  put("/web", "'cmd':'x','addresses':{'DB':{'app':'/db'}}");
  EXPECT_THAT(offer(), IsEmpty());
  run_at(id, {{"dev", "10.1.0.2"}});
  EXPECT_EQ(environment_of(tasks.at(offer().at(0)))["DB"], "10.1.0.2:80");
  EXPECT_THAT(
    request("PUT", "/v2/apps/db", "{'addresses':{'P':{'app':'/db'}}}").raw.body,
    HasSubstr("use DNS names"));
}

TEST_F(NamedNetworksTest, APolicyRefusesNewUsesButNoScaleDown) {
  const std::string fields = "'role':'shop/x','networks':[{'name':'dev'}]";
  allow({"dev"});
  put("/web", "'cmd':'x'," + fields);
  allow({});
  EXPECT_THAT(read_as(fields), HasSubstr("does not allow the network dev"));
  put("/web", "'instances':0");
}

} // namespace
} // namespace agora::service
