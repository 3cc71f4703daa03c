// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/site_codec.hpp"
#include "actors/frameworks/service/codec/short_form.hpp"
#include "actors/projects/site/site_planner.hpp"
#include "runtime/base/words.hpp"
#include "runtime/yaml/yaml_reader.hpp"
#include "runtime/yaml/yaml_writer.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"
#include "tools/agora/output/work/change_views.hpp"
#include "tools/agora/site/site_reader.hpp"
#include "tools/agora/site/site_writer.hpp"

#include <random>

namespace agora::service {

namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// The admin tool's planner and files, against a scheduler's routes.
class SiteTest : public ServiceTest {
protected:
  site_objects listed() {
    return *listed_objects(get("/agora/site"), "");
  }

  json_value post(const std::string& target, const json_value& body) {
    auto response = send({"POST", target, {}, to_json(body), "peer"})->response;
    EXPECT_EQ(response.status, 200) << response.body << to_json(body);
    return *parse_json(response.body);
  }

  site_plan plan(const std::string& text) {
    site_contents site;
    read_site_text(text, "f.yaml", site);
    settle_site(site, "");
    const scheduler_queries ask{
      {},
      [&](const std::string&, const json_value& body) {
        return post("/agora/site?dryRun=true" + flags, body);
      },
      [](const std::string&) {
        return site_objects{};
      },
      {},
      [&](const std::string&) {
        return get("/agora/keys");
      }};
    site_plan made;
    made.errors = site.errors;
    return site.errors.empty() ? *plan_site(site.objects, {"", listed(), {}},
                                            masters, ask, {prune})
                               : made;
  }

  /// @returns the diff.
  std::string apply(const std::string& text) {
    auto made = plan(text);
    EXPECT_THAT(made.errors, IsEmpty()) << text;
    for (const auto& batch : made.batches)
      post("/agora/site?dryRun=false" + flags, made.request_for(batch.edits));
    return changes_view(made.changes, {});
  }

  std::string exported() {
    std::string text;
    for (const auto& file : render_site(listed()))
      text += "---\n" + file.second;
    return text;
  }

  std::string full_definitions() {
    std::string text;
    for (const auto& entry : machine->view().context.table.services)
      text += to_json(full_form(entry.second.last_spec())) + "\n";
    return text;
  }

  master_facts masters;
  std::string flags;
  bool prune = false;
};

std::string awkward_text(std::mt19937& random) {
  static const auto pieces = split_words(
    "a;a;b;\n;\n; ;:;#;no;null;~;1.10;-;---;';\";\\;\t;\r;|;<<;&;*;!;{;[;,;%;"
    "?;é;\u00A0;\u0085;\u2028;\uFEFF;\x04;\x1a;\x7f;😀",
    ";");
  std::string text;
  for (auto count = random() % 6; count > 0; --count)
    text += pieces[random() % pieces.size()];
  return text;
}

/// Each line has alternatives, of which a definition gets one.
constexpr auto site_app_choices
  = R"(cmd: x|args: [x, "", "0"]
instances: 0|instances: 1
cpus: 1|cpus: 0.001, mem: 1G, disk: 3|resourceLimits: {cpus: unlimited}
user: u|role: r|role: services|acceptedResourceRoles: ["*"]
tty: true|minReadySeconds: 3|taskKillGracePeriodSeconds: 0
gpus: 0|constraints: [[rack, LIKE, "1.0"]]|fetch: [{uri: /a, extract: false}]
backoffFactor: 2|dependencies: [/other]|killSelection: OLDEST_FIRST
backoffSeconds: 1|env: {A: {secret: s}, B: ""}, secrets: {s: {source: n}}
executor: e|executor: e, executorResources: {}|files: [{path: f, content: ""}]|addresses: {P: {app: /o, required: no}}
ports: []|ports: [0, 0]|ports: [80], requirePorts: true|daemon: true|)"
    R"(numbered: true|numbered: true, unreachableStrategy: {}|)"
    R"(unreachableStrategy: disabled|unreachableStrategy: {inactiveAfterSeconds: 5}|)"
    R"(healthChecks: [{}, {protocol: TCP, port: 1}], check: {tcp: {portIndex: 0}}|)"
    R"(readinessChecks: [{portName: default}]|container: {docker: {image: i}}|)"
    R"(container: {type: MESOS, docker: {image: i}}|)"
    R"(networks: [{mode: container/bridge}]|)"
    R"(networks: [{name: n}], container: {portMappings: [{}, {hostPort: 0}]}|)"
    R"(networks: [{mode: container/bridge}], container: {portMappings: []}|)"
    R"(container: {docker: {image: i, network: BRIDGE, portMappings: [{hostPort: 8}]}}|)"
    R"(container: {volumes: [{containerPath: d, persistent: {size: 1}}]}|)"
    R"(container: {volumes: [{containerPath: d, persistent: {size: 1}}]}, )"
    R"(upgradeStrategy: {minimumHealthCapacity: 0}|)"
    R"(container: {volumes: [{containerPath: /d, hostPath: /h, mode: RO}]})";

constexpr auto site_pod_choices
  = R"(containers: [{name: c, resources: {cpus: 1, mem: 128}
exec: {command: {shell: x}}|image: {id: i}
tty: false|endpoints: [{name: e}], healthCheck: {tcp: {endpoint: e}}
user: u}]|volumeMounts: [{name: v, mountPath: d}]}], volumes: [{name: v}]|)"
    R"(volumeMounts: [{name: v, mountPath: d}]}], )"
    R"(volumes: [{name: v, persistent: {size: 1}}]
legacySharedCgroups: true|scaling: {instances: 0, maxInstances: 4}|executorResources: {mem: 64}
role: r|scheduling: {backoff: {backoff: 2}}|scheduling: {minReadySeconds: 3})";

json_value random_definition(std::mt19937& random, int number) {
  auto text
    = "{id: /g" + std::to_string(random() % 3) + "/s" + std::to_string(number);
  for (const auto& line : split_words(
         number % 4 == 0 ? site_pod_choices : site_app_choices, "\n")) {
    auto choices = split_words(line, "|");
    text += ", " + choices[random() % choices.size()];
  }
  return parse_yaml(text + "}")
    ->set("labels", json_object{{"ports", awkward_text(random)}});
}

TEST_F(SiteTest, ATenantsRoleStaysBesideALoneAcceptedRole) {
  Spec spec;
  auto& app = *spec.mutable_app();
  app.set_id("/a");
  app.set_cmd("x");
  app.set_role("shop/web");
  const service_scope tenant{.role = app.role()};
  EXPECT_TRUE(site_fields_of(spec, tenant)["role"].is_null());
  app.add_accepted_resource_roles("shop");
  EXPECT_EQ(site_fields_of(spec, tenant)["role"].text(), "shop/web");
}

TEST_F(SiteTest, ExportAppliedToAnEmptyClusterExportsTheSameBytes) {
  masters.secrets = {{"*", "n"}, {"r", "n"}, {"services", "n"}};
  for (unsigned seed = 0; seed < 10; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random{seed};
    for (int number = 0; number < 20; ++number)
      post("/agora/definitions", random_definition(random, number));
    request("PUT", "/v2/groups/g1", "{'dependencies':['/g0']}");
    request("POST", "/v2/groups", "{'id':'/empty/leaf'}");
    request("PUT", "/api/services/g0/s1", "{'Acl':'path_beg /a'}");
    auto files = exported();
    auto definitions = full_definitions();
    stored.clear();
    fail_over();
    prune = true;
    apply(files);
    ASSERT_EQ(exported(), files);
    ASSERT_EQ(full_definitions(), definitions);
    ASSERT_EQ(apply(files), "");
    stored.clear();
    fail_over();
  }
}

TEST(SiteFilesTest, YamlKeepsAnyText) {
  std::mt19937 random{1};
  for (int i = 0; i < 2000; ++i) {
    auto text = awkward_text(random);
    const json_value value = json_object{
      {"list", json_array{text, json_object{{text, "a" + text + "\n"}}}},
      {"rows", json_array(2, json_array{text, "a" + text})},
      {"last", text}};
    auto read = parse_yaml(to_yaml(value));
    ASSERT_TRUE(read) << to_yaml(value);
    ASSERT_EQ(to_json(*read), to_json(value)) << to_yaml(value);
  }
}

TEST(SiteFilesTest, NoIdLeavesTheDirectoryOrTakesAnothersFile) {
  EXPECT_EQ(site_path_of({"role", "/../.git/A"}), "roles/%2E./%2Egit/%41.yaml");
  EXPECT_EQ(site_path_of({"app", "/a.yaml/b.c"}), "apps/a%2Eyaml/b.c.yaml");
}

TEST(SiteFilesTest, TenantsSchedulerCannotListAPolicy) {
  EXPECT_FALSE(listed_objects(
    *parse_yaml("{tenant: t, objects: [{kind: policy, id: /t}]}"), "t"));
}

TEST_F(SiteTest, ExportHasNoDefaults) {
  put("/g/web", "'cmd':'x','cpus':1,'env':{'V':'1.10'},'healthChecks':[{}]");
  EXPECT_EQ(exported(), R"(---
id: /g/web
cmd: x
env:
  V: "1.10"
portDefinitions:
  - port: 10000
    name: default
healthChecks:
  - path: /
---
kind: site
format: 1
)");
}

// Marathon's issues 2360 and 1044, and Nomad's 10836.
TEST_F(SiteTest, SecondApplyOfHandWrittenFilesChangesNothing) {
  const auto* text = "{id: g, apps: [{id: a, cmd: x, mem: 1G, ports: [0]}, "
                     "{id: b, container: {docker: {image: i}}, ports: [15002], "
                     "constraints: [[hostname, UNIQUE]]}]}";
  EXPECT_THAT(apply(text), HasSubstr("+ app /g/b"));
  for (prune = true; !get("/v2/deployments").items().empty(); converge())
    EXPECT_EQ(apply(text), "");
  auto before = stored;
  EXPECT_EQ(apply(text), "");
  EXPECT_EQ(stored, before);
}

TEST_F(SiteTest, DiffSaysWhichFieldsRestart) {
  apply("[{id: a, cmd: x}, {id: b, cmd: x}]");
  converge();
  auto of_deploy = request("PUT", "/v2/apps?dryRun=true&embed=agora",
                           "[{'id':'a','instances':2,'env':{'K':'v'}},"
                           "{'id':'b','instances':2}]");
  auto diff = apply("[{id: a, cmd: x, instances: 2, env: {K: v}}, "
                    "{id: b, cmd: x, instances: 2}]");
  EXPECT_EQ(diff, R"(~ app /a: restarts its instances
    env.K: unset -> "v" (restart)
    instances: 1 -> 2
~ app /b
    instances: 1 -> 2
)");
  EXPECT_EQ(changes_view(of_deploy.body["changes"].items(), {}), diff);
}

// Nomad's issue 7265: a plan that misses a field.
TEST_F(SiteTest, DiffTellsZeroFromUnset) {
  apply("{id: a, cmd: x}");
  EXPECT_THAT(plan("{id: a, cmd: x, taskKillGracePeriodSeconds: 0}").changes,
              testing::SizeIs(1));
  EXPECT_THAT(
    plan("{id: a, cmd: x, resourceLimits: {cpus: unlimited}}").changes,
    testing::SizeIs(1));
}

TEST_F(SiteTest, StoppedNeitherStopsNorStartsAnApp) {
  apply("{id: old, cmd: x}");
  converge();
  const auto* text = "[{id: old, cmd: x}, {id: new, cmd: x, instances: 2}]";
  flags = "&stopped=true";
  apply(text);
  converge();
  EXPECT_EQ(tasks.size(), 1U);
  EXPECT_EQ(apply(text), "");
  flags = "";
  EXPECT_EQ(apply(text), "~ app /new\n    instances: 0 -> 2\n");
}

TEST_F(SiteTest, OnlyPruneDeletes) {
  apply("[{id: g/a, cmd: x}, {id: g/h/b, cmd: x}, {id: g/c, cmd: x}, "
        "{kind: rule, id: g/a, acl: path_beg /a}]");
  converge();
  const auto* text = "{id: g, apps: [{id: a, cmd: x}], groups: []}";
  EXPECT_EQ(apply(text), "");
  prune = true;
  EXPECT_EQ(apply(text),
            "- app /g/h/b\n- group /g/h\n- app /g/c\n- rule /g/a\n");
  EXPECT_EQ(apply(text), "");
}

TEST_F(SiteTest, ForceTakesOverTheRestOfADeployment) {
  apply("[{id: a, cmd: x}, {id: b, cmd: x, dependencies: [/a]}]");
  EXPECT_FALSE(plan("{id: a, cmd: z}").changes.at(0)["lockedBy"].is_null());
  flags = "&force=true";
  apply("{id: a, cmd: z}");
  EXPECT_EQ(to_json(get("/v2/deployments").items().at(0)["affectedApps"]),
            R"(["/a","/b"])");
}

TEST_F(SiteTest, LargeSiteKeepsDependenciesAndNamedPorts) {
  std::string text = "[{id: a, cmd: x, dependencies: [/z]}, ";
  for (int i = 0; i < 260; ++i)
    text += fmt::format("{{id: m{0}, cmd: x, constraints: [[h, LIKE, {0}]]}}, ",
                        i);
  text += "{id: p, cmd: x, ports: [10000]}, {id: z, cmd: x";
  EXPECT_THAT(plan(text + ", dependencies: [/a]}]").errors,
              ElementsAre(HasSubstr("cyclic")));
  apply(text + "}]");
  EXPECT_EQ(get("/v2/deployments").items().size(), 3U);
  EXPECT_EQ(machine->view().context.table.port_users()[10000], 1U);
}

TEST_F(SiteTest, LinkedChangesMayExceedOneRequest) {
  // The new site reverses this dependency.
  apply("[{id: a, cmd: x}, {id: z, cmd: x, dependencies: [/a]}]");
  converge();
  std::string text
    = "[{id: z, cmd: x}, {id: a, cmd: x, dependencies: [/g, /z], "
      "ports: [10005]}, {id: g, dependencies: [/z], apps: [";
  for (int i = 0; i < 260; ++i)
    text += fmt::format("{{id: m{0}, cmd: x, constraints: [[h, LIKE, {0}]]}}, ",
                        i);
  text += "]}]";
  auto made = plan(text);
  ASSERT_THAT(made.errors, IsEmpty());
  ASSERT_EQ(made.batches.size(), 2U);
  EXPECT_EQ(made.batches[0].edits.front().id, "/z");
  EXPECT_THAT(made.batches[0].needs, IsEmpty());
  EXPECT_EQ(made.batches[1].edits.back().id, "/a");
  EXPECT_THAT(made.batches[1].needs, testing::IsSupersetOf({"/z", "/g/m0"}));
  apply(text);
  EXPECT_EQ(machine->view().context.table.port_users()[10005], 1U);
}

// Marathon's issues 3814 and 2543.
TEST_F(SiteTest, WarnsOfADependencyThatDoesNotExist) {
  EXPECT_THAT(plan("{id: g, apps: [{id: a, cmd: x, dependencies: [b, typo]}, "
                   "{id: b, cmd: x}]}")
                .warnings,
              testing::Contains(HasSubstr("does not wait for")).Times(1));
}

// Marathon's issue 4165.
TEST_F(SiteTest, UnchangedAppInADeploymentLocksNoOther) {
  const std::string first = "[{id: a, container: {docker: {image: i, network: "
                            "BRIDGE, portMappings: []}}}";
  apply(first + "]");
  EXPECT_THAT(apply(first + ", {id: b, cmd: x}]"),
              testing::Not(HasSubstr("/a")));
}

TEST_F(SiteTest, SecretsOfChangedServicesMustExistInTheirRole) {
  masters.is_secure = masters.keeps_secrets = true;
  masters.secrets = {{"r", "db"}};
  for (const std::string use :
       {"cmd: x, env: {A: {secret: s}}",
        "cmd: x, container: {volumes: [{containerPath: f, secret: s}]}",
        "containers: [{name: c, resources: {cpus: 1, mem: 32}, "
        "image: {id: i, pullConfig: {secret: s}}}]"}) {
    auto text
      = "{id: a, secrets: {s: {source: /db}, idle: {source: no}}, " + use;
    flags = "";
    EXPECT_THAT(plan(text + ", role: r}").errors, IsEmpty());
    EXPECT_THAT(plan(text + "}").errors,
                ElementsAre(HasSubstr("secret set db")));
    flags = "&stopped=true";
    EXPECT_THAT(plan(text + "}").warnings,
                ElementsAre(HasSubstr("secret set db")));
  }
}

TEST_F(SiteTest, ErrorsNameTheirFileAndCause) {
  scope.is_root = true;
  fail_over();
  masters.capacity.add("cpus", 4000);
  auto before = stored;
  const std::map<std::string, std::string> causes{
    {"", "f.yaml: the file is empty"},
    {"cmd: x", "f.yaml: expected an object with an id"},
    {"id: a\ncmd: x\nid: b", "put a line with ---"},
    {"{kind: site, format: 2}", "reads only `format: 1`"},
    {"{kind: cron, id: a}", "kind must be"},
    {"[{id: a, cmd: x}, {id: /a, cmd: x}]", "is also defined in f.yaml"},
    {"[{id: a, cmd: x}, {id: a/b, cmd: x}]", "cannot lie below app /a"},
    {"{id: g, dependencies: [a], apps: [{id: a, cmd: x}]}", "cyclic"},
    {"{id: a, cmd: x, mem: much}", "f.yaml: app /a: /mem: must be a number"},
    {"{id: a, cmd: x, tenant: t}", "its tenant does not exist"},
    {"[{kind: tenant, id: t}, {id: a, cmd: x, tenant: t, ports: [80]}]",
     "f.yaml: app /a of tenant t: /portDefinitions: service port 80"},
    {"{kind: rule, id: a}", "f.yaml: rule /a: Acl is required"},
    {"{kind: group, id: g, scaleBy: 0}", "/scaleBy"},
    {"{kind: role, id: r, limit: {cpus: 1}}", "did you mean limits?"},
    {"{kind: role, id: r, weight: 0}", "f.yaml: role r: "},
    {"{kind: role, id: r, guarantees: {cpus: 5}}", "exceed the cluster"},
    {"[{kind: tenant, id: t}, {kind: role, id: t, weight: 2}]", "its tenant"},
    {"[{kind: tenant, id: t, limits: {cpus: 1}}, "
     "{kind: role, id: t/a, guarantees: {cpus: 2}}]",
     "would exceed its limit"},
    {"{kind: policy, id: r, hosts: [A]}", "in lower case"},
    {"{kind: policy, id: r, users: [u]}", "needs a secure cluster"}};
  for (const auto& [text, cause] : causes)
    EXPECT_THAT(plan(text).errors, testing::Contains(HasSubstr(cause))) << text;
  EXPECT_EQ(stored, before);
}

} // namespace

} // namespace agora::service
