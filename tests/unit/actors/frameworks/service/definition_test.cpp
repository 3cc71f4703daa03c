// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What each key of a definition leads to: a part of the launch, a warning or an
// error.
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

class DefinitionTest : public ServiceTest {
protected:
  struct row {
    std::string fields;
    /// A part of what result_of() returns.
    std::string expected;
  };

  /// The errors, or else the warnings and the launch, with single quotes.
  std::string result_of(const std::string& route, const std::string& body) {
    stored.clear();
    tasks.clear();
    fail_over();
    auto got = request("POST", route, body);
    all_calls.clear();
    offer();
    std::string text;
    for (const auto& detail : got.body["details"].items())
      for (const auto& error : detail["errors"].items())
        text += "error " + detail["path"].text() + ": " + error.text() + "\n";
    for (const auto& [name, value] : got.raw.headers)
      if (name == "Agora-Warning")
        text += "warning " + value + "\n";
    for (auto& call : all_calls)
      text += call.accept().ShortDebugString();
    std::ranges::replace(text, '"', '\'');
    return text;
  }

  /// Puts each row's fields in the place of the "%" of `frame`.
  void check(const std::string& route, const std::string& frame,
             const std::vector<row>& rows) {
    for (const auto& one : rows) {
      auto body = frame;
      body.replace(body.find('%'), 1, one.fields);
      EXPECT_THAT(result_of(route, body), testing::HasSubstr(one.expected))
        << one.fields;
    }
  }
};

// clang-format off
TEST_F(DefinitionTest, AppKeysReachTheTask) {
  check("/v2/apps", "{'id':'web','cmd':'x',%}", {
    {"'user':'bob'", "user: 'bob'"},
    {"'fetch':[{'uri':'a','destPath':'b'}]", "output_file: 'b'"},
    {"'env':{'A':{'secret':'s'}},'secrets':{'s':{'source':'db'}}", "reference { name: 'db' }"},
    {"'healthChecks':[{'protocol':'COMMAND','command':'ok'}]", "command { value: 'ok'"},
    {"'healthChecks':[{'protocol':'HTTPS','port':8,'path':'p'}]", "port: 8 path: '/p' scheme: 'https'"},
    {"'healthChecks':[{},{'protocol':'TCP','port':8,'ipProtocol':'IPv6'}]", "tcp { port: 8 protocol: IPv6"},
    {"'readinessChecks':[{'protocol':'HTTPS','portName':'default'}]", "scheme: 'https'"},
    {"'check':{'tcp':{'port':8}}", "tcp { port: 8 }"},
    {"'check':{'exec':{'command':{'argv':['a','b']}}}", "value: 'a' shell: false arguments: 'a' arguments: 'b'"},
    {"'resourceLimits':{'cpus':'unlimited'}", "key: 'cpus' value { value: inf }"},
    {"'resourceLimits':{'mem':256}", "key: 'mem' value { value: 256 }"},
    {"'taskKillGracePeriodSeconds':2", "grace_period { nanoseconds: 2000000000 }"},
    {"'portDefinitions':[{'labels':{'k':'v'}}]", "labels { key: 'k' value: 'v' }"},
    {"'cpus':'250m'", "scalar { value: 0.25 }"},
    {"'mem':'2g'", "scalar { value: 2048 }"},
    {"'taskKillGracePeriodSeconds':'1m'", "nanoseconds: 60000000000"},
    {"'tty':true", "tty_info"},
    {"'cmd':null,'args':['a'],'container':{'docker':{'image':'i'}}", "} shell: false arguments: 'a'"},
    {"'container':{'docker':{'image':'i','network':'NONE'}}", "key: 'network' value: 'none'"},
    {"'container':{'docker':{'image':'i','network':'BRIDGE','portMappings':[{'containerPort':53,"
     "'hostPort':31053,'protocol':'udp,tcp'}]}}", "host_port: 31053 container_port: 53 protocol: 'udp'"},
    {"'container':{'linuxInfo':{'ipcInfo':{'mode':'PRIVATE','shmSize':9}}}", "ipc_mode: PRIVATE shm_size: 9"},
    {"'container':{'linuxInfo':{'seccomp':{'unconfined':true}}}", "unconfined: true"},
    {"'container':{'volumes':[{'containerPath':'f','secret':'s'}]},'secrets':{'s':{'source':'db'}}",
     "source { type: SECRET"}});
}

TEST_F(DefinitionTest, AppKeysWithoutEffectAreReported) {
  check("/v2/apps", "{'id':'a/web','cmd':'x',%}", {
    {"'healthChecks':[{'ignoreHttp1xx':true}]", "warning /healthChecks(0)/ignoreHttp1xx"},
    {"'healthChecks':[{'protocol':'COMMAND'}]", "error /healthChecks(0)/command"},
    {"'readinessChecks':[{'portName':'default','preserveLastResponse':true}]", "only the status is kept"},
    {"'check':{'tcp':{'port':8},'maxConsecutiveFailures':1}", "warning /check: never kills"},
    {"'check':{'tcp':{'port':0}}", "error /check/port"},
    {"'check':{'tcp':{'endpoint':'e'}}", "not an endpoint"},
    {"'check':{'exec':{'command':{'shell':'a','argv':['a']}}}", "error /check/exec/command"},
    {"'acceptedResourceRoles':['*','other']", "warning /acceptedResourceRoles"},
    {"'networks':[{'mode':'host','name':'n'}]", "warning /networks"},
    {"'networks':[{'mode':'container/bridge'}],'requirePorts':true", "warning /requirePorts"},
    {"'networks':[{'mode':'container/bridge'}],'ports':[1]", "warning /portDefinitions"},
    {"'residency':{'taskLostBehavior':'RELAUNCH_AFTER_TIMEOUT'}", "warning /residency"},
    {"'ports':[1],'portDefinitions':[{'port':2}]", "error /ports: contradicts"},
    {"'backoffSeconds':'soon'", "a time such as 500ms"},
    {"'killSelection':'ANY'", "error /killSelection: must be one of"},
    {"'cmd':'a\\u00a0b'", "warning /cmd: has a no-break space"},
    {"'env':{'A':null}", "warning /env/A: has no value"},
    {"'container':7", "error /container: must be an object"},
    {"'container':{'dokcer':1}", "warning /container/dokcer"},
    {"'container':{'docker':{'image':'i','network':'HOST','portMappings':[{'hostPort':1}]}}",
     "warning /container/docker/portMappings"},
    {"'container':{'docker':{'image':'i','parameters':[{'key':'entrypoint','value':'e'}]}}",
     "cmd runs in a shell"},
    {"'container':{'docker':{'image':'i','network':'BRIDGE','parameters':[{'key':'network','value':'host'}]}}",
     "contradicts networks"}});
}

TEST_F(DefinitionTest, ANullItemIsRefusedAndGetsNoDefaults) {
  const std::string refusal = "(0): must be an object";
  check("/v2/apps", "{'id':'web','cmd':'x',%}", {
    {"'networks':[null]", refusal},
    {"'networks':[{'mode':'container/bridge'}],'container':{'portMappings':[null]}", refusal},
    {"'networks':[{'name':'n'}],'portDefinitions':[null]", refusal},
    {"'ipAddress':{'networkName':'n','discovery':{'ports':[null]}}", refusal},
    {"'image':'i','port':80,'portDefinitions':[null]", refusal},
  });
  check("/v2/pods", "{'id':'web',%}", {{"'containers':[null]", refusal}});
  ASSERT_EQ(request("POST", "/v2/apps", "{'id':'web','cmd':'x'}").raw.status, 201);
  EXPECT_EQ(request("PUT", "/v2/apps/web?force=true", "null").raw.status, 422);
}

TEST_F(DefinitionTest, AcceptsWhatMarathonAccepts) {
  check("/v2/apps", "{'id':'web','cmd':'x',%}", {
    {"'acceptedResourceRoles':['public']", "warning /role: set to 'public'"},
    {"'healthChecks':[{'intervalSeconds':0}]", "interval_seconds: 1 "},
    {"'healthChecks':[{'maxConsecutiveFailures':2147483647}]", "consecutive_failures: 2000000000"},
    {"'readinessChecks':[{'portName':'default'}],'check':{'tcp':{'port':8}}", "warning /check"},
    {"'networks':[{'mode':'container/bridge'}],'container':{'portMappings':[{'servicePort':53},"
     "{'servicePort':53,'protocol':'udp'}]}", "protocol: 'udp'"},
    {"'cpus':0", "scalar { value: 0.001 }"},
    {"'storeUrls':['http://a/b']", "value: 'http://a/b'"},
    {"'executorResources':{'cpus':1}", "warning /executorResources"},
    {"'healthChecks':[{'protocol':'TCP','port':8,'portIndex':0}]", "tcp { port: 8"},
    {"'networks':[{'mode':'container/bridge'}],'container':{'portMappings':[{'port':80}]}",
     "warning /container/portMappings(0)/port"},
    {"'container':{'portMappings':[{}]}", "warning /container/portMappings"}});
}

TEST_F(DefinitionTest, AnExecutorGetsTheCommandAndTheContainer) {
  check("/v2/apps", "{'id':'web','executor':'/e',%}", {
    {"'cmd':null", "value: 'exec \\'/e\\''"},
    {"'args':['a b']", "value: 'exec \\'/e\\' \\'a b\\''"},
    {"'executor':'./e','cmd':'a b'", "chmod ug+rx \\'./e\\' && exec \\'./e\\' a b'"},
    {"'container':{'docker':{'image':'i'}}", "needs_mounts: false } } type: CUSTOM"},
    {"'executorResources':{'mem':77}", "scalar { value: 77 }"},
    {"'executorResources':{}", "warning /executorResources/disk"},
    {"'files':[{'path':'f','content':''}]", "error /executor"}});
}

TEST_F(DefinitionTest, DockerParametersTakeEffectOrAreReported) {
  check("/v2/apps", "{'id':'web','container':{'docker':{'image':'i','parameters':[{%}]}}}", {
    {"'key':'cpu-quota','value':'75000'},{'key':'cpu-period','value':'50000'", "key: 'cpus' value { value: 1.5 }"},
    {"'key':'cpu-quota','value':'-1'", "key: 'cpus' value { value: inf }"},
    {"'key':'cpus','value':'0.5'", "raised to cpus or mem"},
    {"'key':'cpus','value':'nan'", "cannot be 'nan'"},
    {"'key':'memory','value':'1.5g'", "key: 'mem' value { value: 1536 }"},
    {"'key':'tty','value':'true'", "tty_info"},
    {"'key':'memory-swap','value':'128m'", "'memory-swap' has no effect"},
    {"'key':'log-driver','value':'syslog'", "privileged: false force_pull_image"},
    {"'key':'log-opt','value':'max-file=2'", "value: 'max-file=2'"},
    {"'key':'volumes-from','value':'a'", "share a volume in a pod"},
    {"'key':'sysctl','value':'net.core.somaxconn=9'", "would change the host"},
    {"'key':'sysctl','value':'vm.swappiness=1'", "of the network or IPC namespace"},
    {"'key':'sysctl','value':'net./../vm/swappiness=1'", "of the network or IPC namespace"},
    {"'key':'device','value':'/dev/fuse:r'", "device must be"},
    {"'key':'mount','value':'type=volume,src=/a,dst=/b'", "mount must be"}});
}

TEST_F(DefinitionTest, APasswordIsNeitherLaunchedNorShown) {
  auto text = result_of("/v2/apps", "{'id':'web','container':{'docker':{'image':'i',"
                                    "'credential':{'principal':'me','secret':'hunter2'}}}}");
  EXPECT_THAT(text, testing::HasSubstr("warning /container/docker/credential"));
  EXPECT_THAT(text + to_json(get("/v2/apps/web")), testing::Not(testing::HasSubstr("hunter2")));
}

TEST_F(DefinitionTest, RefusalsNameTheAlternative) {
  check("/v2/apps", "{'id':'web','cmd':'x',%}", {
    {"'role':'*','acceptedResourceRoles':['slave_public']", "add 'role': 'slave_public'"},
    {"'container':{'volumes':[{'external':{'name':'a'}}]}", "external needs one of"}});
}

TEST_F(DefinitionTest, EnforceRoleGivesServicesTheNameOfTheirGroup) {
  check("/v2/groups", "{'enforceRole':true,%}", {
    {"'id':'a/b'", "error /enforceRole"},
    {"'id':'a','apps':[{'id':'c','cmd':'x','role':'b'}]", "error /apps(0)/role"},
    {"'id':'a','groups':[{'id':'b','apps':[{'id':'c','cmd':'x'}]}]", "warning /enforceRole"}});
  EXPECT_EQ(get("/v2/apps/a/b/c")["app"]["role"].text(), "a");
}

TEST_F(DefinitionTest, ContainerKeysOfAPodReachTheTaskOrAreReported) {
  check("/v2/pods", R"({'id':'pod','secrets':{'s':{'source':'db'}},
    'volumes':[{'name':'tmp'},{'name':'etc','host':'/etc'},{'name':'key','secret':'s'}],
    'containers':[{'name':'one','exec':{'command':{'shell':'x'}},
                   'resources':{'cpus':1,'mem':8},'endpoints':[{'name':'e','hostPort':31008}],%}]})", {
    {"'volumeMounts':[{'name':'tmp','mountPath':'t'}]", "type: PARENT path: 'tmp'"},
    {"'volumeMounts':[{'name':'etc','mountPath':'/e','readOnly':true}]", "host_path: '/etc' mode: RO"},
    {"'volumeMounts':[{'name':'tmp','mountPath':'t'},{'name':'tmp','mountPath':'u'}]", "container_path: 'u'"},
    {"'volumeMounts':[{'name':'key','mountPath':'k'}]", "reference { name: 'db' }"},
    {"'volumeMounts':[{'name':'none','mountPath':'k'}]", "error /containers(0)/volumeMounts(0)/name"},
    {"'image':{'kind':'DOCKER','id':'i'},'exec':{'command':{'argv':['a']},'overrideEntrypoint':true}",
     "key: 'entrypoint'"},
    {"'image':{'kind':'APPC','id':'i'}", "error /containers(0)/image/kind"},
    {"'healthCheck':{'tcp':{'endpoint':'e'}}", "tcp { port: 31008"},
    {"'healthCheck':{'exec':{'command':{'shell':'ok'}},'maxConsecutiveFailures':7,'gracePeriodSeconds':9}",
     "consecutive_failures: 7 grace_period_seconds: 9 command { value: 'ok'"},
    {"'check':{'http':{'endpoint':'e'}}", "http { port: 31008"},
    {"'check':{'tcp':{'endpoint':'none'}}", "error /containers(0)/check"},
    {"'resources':{'cpus':1}", "scalar { value: 128 }"},
    {"'lifecycle':{'killGracePeriodSeconds':2}", "nanoseconds: 2000000000"},
    {"'linuxInfo':{'ipcInfo':{'mode':'SHARE_PARENT'}}", "ipc_mode: SHARE_PARENT"},
    {"'endpoints':[{'name':'e','protocol':['udp']}]", "protocol: 'udp'"},
    {"'endpoints':[{'name':'e','protocol':['UDP']}]", "protocol: 'udp'"},
    {"'endpoints':[{'name':'e','protocol':['sctp']}]", "sctp is taken as tcp"},
    {"'endpoints':[{'name':'e','containerPort':8}]", "containerPort has no effect"}});
}

TEST_F(DefinitionTest, PodKeysReachTheGroupOrAreReported) {
  check("/v2/pods", R"({'id':'pod','containers':[{'name':'one','exec':{'command':{'shell':'x'}},
    'resources':{'cpus':1,'mem':8},'endpoints':[{'name':'e','containerPort':8}]}],%})", {
    {"'networks':[{'mode':'container/bridge'}]", "name: 'EP_CONTAINER_E' value: '8'"},
    {"'linuxInfo':{'ipcInfo':{'mode':'PRIVATE','shmSize':9}}", "shm_size: 9"},
    {"'environment':{'A':{'secret':'s'}},'secrets':{'s':{'source':'db'}}", "reference { name: 'db' }"},
    {"'scheduling':{'minReadySeconds':100000}", "must be from 0 to 86400"},
    {"'scheduling':{'priority':5}", "error /scheduling/priority"},
    {"'scheduling':{'upgrade':{'maximumOverCapacity':2}}", "error /scheduling/upgrade/maximumOverCapacity"},
    {"'legacySharedCgroups':true", "key: 'mem' value { value: 40 }"},
    {"'scheduling':{'backoff':{'backoffFactor':0}}", "raised to 1"},
    {"'linuxInfo':{'seccomp':{'profileName':'../a'}}", "error /linuxInfo/seccomp/profileName"},
    {"'containers':[]", "error /containers"}});
}
// clang-format on

TEST(ServiceVersionTest, IsReadOnlyAsAnExistingTimeInUtc) {
  EXPECT_EQ(format_time(1'800'000'000'007), "2027-01-15T08:00:00.007Z");
  EXPECT_EQ(parse_time("2027-01-15T08:00:00.0079Z"), 1'800'000'000'007);
  EXPECT_EQ(parse_time("2027-01-15T08:00:00+00:00"), 1'800'000'000'000);
  for (const auto* text :
       {"", "2027-01-15T08:00:00", "2027-01-15T08:00:00+01:00",
        "2027-02-30T08:00:00Z", "99999999999-01-15T08:00:00Z"})
    EXPECT_EQ(parse_time(text), std::nullopt) << text;
}

} // namespace
} // namespace agora::service
