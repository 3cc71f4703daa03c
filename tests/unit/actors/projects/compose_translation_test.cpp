// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/type_table.hpp"
#include "actors/projects/compose/translation/compose_translation.hpp"
#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/base/words.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>

#include <fstream>

namespace agora::compose {

namespace {

class TranslationTest : public testing::Test {
protected:
  void write(const std::string& name, const std::string& bytes) {
    const std::filesystem::path path = scratch.file("code/my_shop/" + name);
    std::filesystem::create_directories(path.parent_path());
    std::ofstream{path} << bytes;
  }

  /// @param services The keys of each, by name. The first is on line 2.
  /// @returns whether it can be applied.
  testing::AssertionResult
  translates(const std::map<std::string, std::string>& services,
             const std::string& rest = "") {
    std::string text = "services:\n";
    for (const auto& [name, keys] : services)
      text.append("  " + name).append(": {image: i, " + keys + "}\n");
    write("compose.yaml", text + rest);
    model_options from;
    from.working_directory = scratch.file("code/my_shop");
    from.stored = [](const std::string&) {
      return variables{};
    };
    auto project = read_model(from);
    if (!project)
      throw std::runtime_error{text_of(project.error())};
    site = translate(*project, options);
    return testing::AssertionResult{!site.needs_decision()}
           << findings_text(site.findings);
  }

  /// A value of an object in the project's group, as JSON without quotes.
  std::string at(const std::string& kind, const std::string& name,
                 const std::string& path = "") const {
    json_value value;
    for (const auto& object : site.objects)
      if (object.kind == kind && object.id == "/my-shop/" + name)
        value = object.fields;
    for (const auto& key : split_words(path, "."))
      value = value.take(key);
    return join_words(split_words(to_json(value), "\""), "");
  }

  std::string web(const std::string& path) const {
    return at("app", "web", path);
  }

  testing::AssertionResult says(const std::string& part) const {
    auto text = findings_text(site.findings);
    return testing::AssertionResult{text.find(part) != std::string::npos}
           << text;
  }

  scratch_directory scratch;
  translation_options options;
  translation site;
};

void collect_keys(const std::string& type, const std::string& key,
                  std::vector<std::string>& keys) {
  static const auto types = reader::type_table();
  auto layout = types.contains(type) ? types.at(type).layout : type;
  if (layout.starts_with('[') || layout.starts_with('{'))
    return collect_keys(layout.substr(1, layout.size() - 2),
                        layout[0] == '{' ? key + ".*" : key, keys);
  if (layout.empty() || !types.contains(type))
    return keys.push_back(key);
  for (const auto& field : split_words(layout, " \n")) {
    auto parts = split_words(field.substr(0, field.find_first_of("!*=")), ":");
    collect_keys(parts.size() > 1 ? parts[1] : "text", key + "." + parts[0],
                 keys);
  }
}

TEST_F(TranslationTest, EveryKeyOfTheSpecificationHasAVerdict) {
  std::vector<std::string> keys;
  collect_keys("project", "", keys);
  EXPECT_GT(keys.size(), 200U);
  for (const auto& key : keys)
    EXPECT_TRUE(translator::has_verdict(key)) << key;
  EXPECT_FALSE(translator::has_verdict(".services.*.deploy.novelty"));
}

TEST_F(TranslationTest, APlainServiceHasDockersDefaultsAndNoFinding) {
  ASSERT_TRUE(translates({{"web", "restart: always"}}));
  EXPECT_EQ(findings_text(site.findings), "");
  EXPECT_EQ(web("dockerDefaults"), "true");
  EXPECT_EQ(web("resourceLimits"), "{mem:unlimited}");
  EXPECT_EQ(web("allow"), "[/my-shop]");
  EXPECT_EQ(web("healthChecks"),
            "[{protocol:COMMAND,maxConsecutiveFailures:0,fromImage:true}]");
  // A default port would override the image's variable PORT.
  EXPECT_EQ(web("container.portMappings"), "[]");
}

TEST_F(TranslationTest, EqualDifferencesTakeOneLine) {
  ASSERT_TRUE(translates({{"a", ""}, {"b", ""}, {"c", "restart: on-failure"}}));
  EXPECT_TRUE(says("compose.yaml:4: services.c.restart and 2 more: "));
  EXPECT_FALSE(says("services.b"));
}

TEST_F(TranslationTest, WhatCannotWorkNeedsADecisionWithItsPlace) {
  write("big", std::string(100'000, 'x'));
  write("../../far/key", "private");
  write("linked/a", "");
  write("touched.db", "");
  write("data/shop", "SQLite format 3");
  std::filesystem::create_symlink(scratch.file("far/key"),
                                  scratch.file("code/my_shop/linked/key"));
  for (auto [keys, reason] :
       {std::pair{"volumes: ['./docker.sock:/d']", "no Docker socket"},
        {"volumes: ['./big:/big']", "90 KiB"},
        {"volumes: ['./absent.conf:/a.conf']", "does not exist"},
        {"volumes: ['../../far:/far']", "outside of the project"},
        {"volumes: ['./linked:/l']", "cannot ship"},
        {"volumes: ['./touched.db:/d']", "would be lost"},
        {"volumes: ['./data:/d']", "would be lost"},
        {"ports: ['99:99/sctp']", "only TCP"},
        {"ports: ['192.0.2.1:99:99']", "one address"},
        {"pre_start: [{command: x, image: other}]", "service's image"},
        {"post_start: [{command: x}]", "no hook"},
        {"network_mode: 'container:x'", "network namespace"},
        {"stop_signal: SIGNOPE", "a signal"},
        {"deploy: {x-agora: {mem: 1}}", "no meaning here"},
        {"x-agora: {domains: [a.example]}", "no port"},
        {"x-agora: {instance: 2}", "did you mean instances"}}) {
    EXPECT_FALSE(translates({{"web", keys}})) << keys;
    EXPECT_TRUE(says("decide: compose.yaml:2: services.web."));
    EXPECT_TRUE(says(reason));
  }
}

TEST_F(TranslationTest, OtherNamesBecomeAliases) {
  ASSERT_TRUE(translates(
    {{"My_Db.1", "container_name: cn, hostname: h, networks: {default: "
                 "{aliases: [a]}}"},
     {"tasks", "links: ['My_Db.1:l']"}}));
  EXPECT_EQ(at("app", "my-db-1", "aliases"), "[My_Db.1,a,cn,h,l]");
  EXPECT_EQ(at("app", "tasks-service", "aliases"), "[tasks]");
  EXPECT_FALSE(translates({{"a_b", ""}, {"a-b", ""}}));
}

TEST_F(TranslationTest, AServiceReachesItselfBeforeItIsHealthy) {
  ASSERT_TRUE(translates({{"web", "healthcheck: {test: 'curl web:80'}"}}));
  EXPECT_EQ(web("container.docker.parameters"), "[{key:hostname,value:web}]");
}

TEST_F(TranslationTest, OnlyServicesOnACommonNetworkAreAdmitted) {
  ASSERT_TRUE(translates(
    {{"db", "networks: [back]"}, {"web", "networks: [back, open]"}, {"x", ""}},
    "networks: {back: {}, open: {external: true}}"));
  EXPECT_EQ(at("app", "db", "allow"), "[/my-shop/db,/my-shop/web]");
  EXPECT_EQ(web("allow"), "[/]");
}

TEST_F(TranslationTest, ACronScheduleFollowsTheServicesTimeZone) {
  const std::string tokyo = "environment: {TZ: Asia/Tokyo}, x-agora: ";
  ASSERT_TRUE(translates(
    {{"short", tokyo + "{schedule: '0 9 * * *'}"},
     {"long", tokyo + "{schedule: {cron: '@daily'}}"},
     {"named", tokyo + "{schedule: {cron: '@daily', timezone: UTC}}"},
     {"period", tokyo + "{schedule: R//PT1H}"},
     {"rule", "environment: {TZ: JST-9}, x-agora: {schedule: '@daily'}"}}));
  EXPECT_EQ(at("job", "short", "schedule"),
            "{cron:0 9 * * *,timezone:Asia/Tokyo}");
  EXPECT_EQ(at("job", "long", "schedule.timezone"), "Asia/Tokyo");
  EXPECT_EQ(at("job", "named", "schedule.timezone"), "UTC");
  EXPECT_EQ(at("job", "period", "schedule"), "R//PT1H");
  EXPECT_EQ(at("job", "rule", "schedule"), "@daily");
  EXPECT_TRUE(says("services.rule.x-agora.schedule: it is in UTC"));
}

TEST_F(TranslationTest, AnAwaitedServiceIsAJobBetweenItsNeighbours) {
  ASSERT_TRUE(translates(
    {{"db", ""},
     {"migrate", "depends_on: [db], restart: 'on-failure:4'"},
     {"nightly", "x-agora: {schedule: '@daily'}"},
     {"web", "depends_on: {db: {condition: service_healthy}, migrate: "
             "{condition: service_completed_successfully}}, pre_start: "
             "[{command: a b}, {command: c, per_replica: true}]"}}));
  EXPECT_EQ(at("job", "migrate", "once"), "true");
  EXPECT_EQ(at("job", "migrate", "atMostOnce"), "true");
  EXPECT_EQ(at("job", "migrate", "retries"), "4");
  EXPECT_EQ(at("job", "migrate", "afterApps"), "[/my-shop/db]");
  EXPECT_EQ(at("job", "nightly", "once"), "false");
  EXPECT_EQ(web("afterJobs"), "[/my-shop/migrate]");
  EXPECT_EQ(web("dependencies"), "[/my-shop/db]");
  EXPECT_EQ(web("before") + web("init"), "[{args:[a,b]}][{args:[c]}]");
}

TEST_F(TranslationTest, WhatMustNotRestartAndServesNobodyRunsOnce) {
  ASSERT_TRUE(translates(
    {{"db", "restart: 'no'"}, {"seed", "restart: 'no', depends_on: [db]"}}));
  EXPECT_EQ(at("job", "seed", "once"), "true");
  EXPECT_EQ(at("job", "seed", "afterApps"), "[/my-shop/db]");
}

TEST_F(TranslationTest, PostgresIsCheckedOverTcp) {
  ASSERT_TRUE(
    translates({{"web", "healthcheck: {test: pg_isready -q}"},
                {"db", "healthcheck: {test: [CMD, pg_isready, -q]}"}}));
  EXPECT_NE(web("healthChecks").find("pg_isready -h127.0.0.1 -q"),
            std::string::npos);
  EXPECT_NE(at("app", "db", "healthChecks").find("pg_isready,-h127.0.0.1,-q"),
            std::string::npos);
}

TEST_F(TranslationTest, TheRestOfAnEntrypointPrecedesTheCommand) {
  ASSERT_TRUE(translates({{"web", "entrypoint: sh -c, command: [a b]"}}));
  EXPECT_EQ(web("args"), "[-c,a b]");
  EXPECT_EQ(web("container.docker.parameters"), "[{key:entrypoint,value:sh}]");
}

TEST_F(TranslationTest, UnderAQuotaTheLimitIsRequested) {
  ASSERT_TRUE(translates({{"web", "mem_limit: 1gb, cpus: 0.5"}}));
  EXPECT_EQ(web("mem") + web("resourceLimits"), "64{cpus:0.5,mem:1024}");
  options.has_memory_quota = true;
  ASSERT_TRUE(translates({{"web", "mem_limit: 1gb"}, {"x", ""}}));
  EXPECT_EQ(web("mem"), "1024");
  EXPECT_TRUE(says("services.x.mem_limit: under the tenant's quota"));
}

TEST_F(TranslationTest, DeployGivesInstancesAndConstraints) {
  ASSERT_TRUE(translates(
    {{"web", "deploy: {replicas: 3, update_config: {order: stop-first}, "
             "placement: {constraints: [node.labels.rack==a, node.hostname != "
             "b]}}"}}));
  EXPECT_EQ(web("instances"), "3");
  EXPECT_EQ(web("upgradeStrategy.minimumHealthCapacity"), "0.66");
  EXPECT_EQ(web("constraints"), R"([[rack,IS,a],[hostname,UNLIKE,\\Qb\\E]])");
}

TEST_F(TranslationTest, PortsAreBalancedUnlessTheyAreOnLoopback) {
  ASSERT_TRUE(translates(
    {{"web", "ports: ['127.0.0.1:9:9', '80:1', '3000:2', '8080:3']"}}));
  EXPECT_EQ(web("container.portMappings"),
            "[{containerPort:1,protocol:tcp},"
            "{containerPort:2,protocol:tcp,servicePort:3000},"
            "{containerPort:3,protocol:tcp,servicePort:28080},"
            "{containerPort:9,protocol:tcp}]");
  EXPECT_EQ(web("labels"), "{HAPROXY_1_ENABLED:true,HAPROXY_2_ENABLED:true}");
  EXPECT_EQ(at("rule", "web"), "{acl:path_beg /}");
  EXPECT_TRUE(says("published on 28080"));
  EXPECT_FALSE(translates({{"a", "ports: ['9:1']"}, {"b", "ports: ['9:2']"}}));
}

TEST_F(TranslationTest, DockersRulesServeWhatIsFreeOnLoopback) {
  options.docker_rules = true;
  const std::map<std::string, std::string> services{
    {"web", "ports: ['8080:1', '443:2', '127.0.0.1:5050:3']"}};
  ASSERT_TRUE(translates(services));
  EXPECT_EQ(web("labels.HAPROXY_0_LOOPBACK"), "8080");
  EXPECT_EQ(web("labels.HAPROXY_1_LOOPBACK"), "null");
  EXPECT_EQ(web("labels.HAPROXY_2_LOOPBACK"), "5050");
  EXPECT_EQ(web("labels.HAPROXY_2_PORT"), "0");
  options.is_on_loopback = true;
  ASSERT_TRUE(translates(services));
  EXPECT_EQ(web("labels.HAPROXY_0_LOOPBACK"), "null");
  EXPECT_EQ(web("labels.HAPROXY_1_LOOPBACK"), "443");
  EXPECT_EQ(web("labels.HAPROXY_2_LOOPBACK"), "25050");
}

TEST_F(TranslationTest, ATenantGetsItsOwnServicePorts) {
  options.tenant = "search";
  ASSERT_TRUE(translates({{"web", "ports: ['80:1']"}}));
  EXPECT_EQ(web("container.portMappings"), "[{containerPort:1,protocol:tcp}]");
  EXPECT_EQ(web("labels"), "{HAPROXY_0_ENABLED:true}");
  EXPECT_EQ(at("rule", "web"), "null");
}

TEST_F(TranslationTest, ALabelPublishesNothing) {
  ASSERT_TRUE(translates({{"web", "labels: [HAPROXY_0_PORT=1, a.b=c]"}}));
  EXPECT_EQ(web("labels"), "{a.b:c}");
  EXPECT_TRUE(says("are left out"));
}

TEST_F(TranslationTest, AgoraKeysAreMerged) {
  ASSERT_TRUE(translates(
    {{"web", "environment: {A: a, B: b}, expose: [81], x-agora: {allow: [], "
             "env: {A: null, C: {secret: c}}, domains: [a.example]}"}}));
  EXPECT_EQ(web("env"), "{B:b,C:{secret:c}}");
  EXPECT_EQ(web("allow"), "[]");
  EXPECT_EQ(web("container.portMappings"), "[{containerPort:81}]");
  EXPECT_TRUE(site.needs_balancer);
}

TEST_F(TranslationTest, VolumesAreShared) {
  ASSERT_TRUE(translates(
    {{"db", "volumes: ['my_data:/a', /b, 'blog_media:/c']"},
     {"web", "volumes_from: ['db:ro']"}},
    "volumes: {my_data: {x-agora: {size: 2G}}, blog_media: {external: true}}"));
  EXPECT_EQ(at("volume", "my-data"), "{size:2G}");
  EXPECT_EQ(site.objects.size(), 4U);
  EXPECT_EQ(web("container.volumes"),
            "[{containerPath:/a,shared:/my-shop/my-data,mode:RO},"
            "{containerPath:/b,shared:/my-shop/db.b,mode:RO},"
            "{containerPath:/c,shared:/blog/media,mode:RO}]");
}

TEST_F(TranslationTest, AVolumeWithADriverIsExternal) {
  ASSERT_TRUE(translates(
    {{"web", "volumes: ['a:/a', 'b:/b']"}},
    "volumes: {a: {driver: nfs.csi, name: media}, b: {driver: local}}"));
  EXPECT_EQ(web("container.volumes"),
            "[{containerPath:/a,external:{name:media,driver:nfs.csi},mode:RW},"
            "{containerPath:/b,shared:/my-shop/b,mode:RW}]");
}

TEST_F(TranslationTest, ABindWithoutFilesIsAVolumeAndStaysOne) {
  for (const auto* file : {"other", "data/.gitkeep", "data/later"}) {
    write(file, "");
    if (file == std::string{"data/later"})
      options.volumes = {"/my-shop/bind-data"};
    ASSERT_TRUE(translates({{"web", "volumes: ['./data:/d']"}}));
    EXPECT_EQ(at("volume", "bind-data"), "{}") << file;
    EXPECT_EQ(web("files"), "null");
  }
}

TEST_F(TranslationTest, BindsAndConfigsAreShipped) {
  write("site/b/c", "\xff");
  write("site/a", "text");
  ASSERT_TRUE(translates({{"web", "volumes: ['./site:/s:ro'], configs: [c]"}},
                         "configs: {c: {content: x}}"));
  EXPECT_EQ(web("files"), "[{path:files/s/a,content:text,executable:false},"
                          "{path:files/s/b/c,base64:/w==,executable:false},"
                          "{path:files/c,content:x,executable:false}]");
  EXPECT_EQ(web("container.volumes"),
            "[{containerPath:/s,hostPath:files/s,mode:RO},"
            "{containerPath:/c,hostPath:files/c,mode:RO}]");
}

TEST_F(TranslationTest, ASecretsValueLeavesNoTraceInADefinition) {
  std::set<std::string> definitions;
  for (const std::string value : {"one\r\n", "two"}) {
    write("key", value);
    write(".env", "V=" + value);
    ASSERT_TRUE(translates({{"web", "secrets: [k, v], volumes: ['.:/app']"}},
                           "secrets: {k: {file: key}, v: {environment: V}}"));
    EXPECT_EQ(site.secrets.at(0).name, "my-shop/k");
    EXPECT_EQ(site.secrets.at(0).value, value);
    EXPECT_EQ(site.secrets.at(1).value, value.substr(0, 3));
    definitions.insert(web(""));
  }
  EXPECT_EQ(definitions.size(), 1U);
}

TEST_F(TranslationTest, ABuildIsRequested) {
  ASSERT_TRUE(translates({{"web", "build: ."}}));
  EXPECT_EQ(site.builds.at(0).name, "my-shop/web");
  EXPECT_EQ(web("image"), "i");
}

TEST_F(TranslationTest, ADatabaseWithinABindOfSourcesGetsItsOwnVolume) {
  options.docker_rules = true;
  write("app/index.js", "code");
  write("app/db/rows", "data");
  const std::map<std::string, std::string> services{
    {"web", "volumes: ['./app/:/srv']"}, {"db", "volumes: ['./app/db:/db']"}};
  ASSERT_TRUE(translates(services));
  EXPECT_TRUE(site.uploads.at("/my-shop/bind-app").excluded.contains("./db"));
  EXPECT_EQ(site.uploads.at("/my-shop/bind-app-db").users.size(), 2U);
  options.volumes = {"/my-shop/bind-app"};
  ASSERT_TRUE(translates(services));
  EXPECT_EQ(site.binds, options.volumes);
}

TEST_F(TranslationTest, NoHomeDirectoryIsSentAndNoSecretIsCopied) {
  options.docker_rules = true;
  write("../.ssh/id", "key");
  write(".env", "A=secret");
  EXPECT_FALSE(translates({{"web", "volumes: ['..:/home']"}}));
  EXPECT_FALSE(translates({{"web", "volumes: ['../.ssh:/ssh']"}}));
  ASSERT_TRUE(translates({{"web", "volumes: ['.:/app']"}}));
  EXPECT_EQ(web("files"), "null");
}

TEST_F(TranslationTest, AVolumeWithTheOptionsOfABindIsSentLikeOne) {
  options.docker_rules = true;
  write("data/rows", "1");
  ASSERT_TRUE(translates(
    {{"web", "deploy: {replicas: 1}, volumes: ['v:/v'], extra_hosts: "
             "['h:host-gateway']"}},
    "volumes: {v: {driver_opts: {type: none, o: bind, device: ./data}}}"));
  EXPECT_TRUE(site.uploads.contains("/my-shop/bind-data"));
  EXPECT_TRUE(says("host-gateway"));
}

TEST_F(TranslationTest, ADatabaseBecomesNoObjectAndGivesItsUrl) {
  for (const std::string url :
       {"${MY_DB_URL:-of-a-laptop}", "${MY_DB_URL:?}"}) {
    ASSERT_TRUE(translates(
      {{"my_db", "volumes: ['data:/d'], x-agora: {postgres: {instances: 1}}"},
       {"web", "depends_on: [my_db], environment: {URL: '" + url + "'}"}},
      "volumes: {data: {}}"));
    ASSERT_EQ(site.objects.size(), 1U);
    EXPECT_EQ(web("env.URL"), "postgresql://app:\uFDD0my-db/password\uFDD1"
                              "@my-db:5432/app");
    EXPECT_EQ(site.operated.at(0).id, "/my-shop/my-db");
    EXPECT_FALSE(says("no service gets its URL"));
  }
}

TEST_F(TranslationTest, WhatAnOperatorWouldIgnoreNeedsADecision) {
  for (const auto& [keys, reason] : std::map<std::string, std::string>{
         {"x-agora: {postgres: {}, instances: 3}", "its only key"},
         {"x-agora: {postgres: yes}", "a map"},
         {"x-agora: {operator: {size: 1}}", "the key framework"},
         {"x-agora: {postgres: {}}, volumes: "
          "['./a.sql:/docker-entrypoint-initdb.d/a.sql']",
          "initdb"}}) {
    EXPECT_FALSE(translates({{"db", keys}})) << keys;
    EXPECT_TRUE(says(reason));
  }
}

TEST_F(TranslationTest, LostDataIsTheFirstFinding) {
  options.docker_rules = true;
  options.image_volumes["/my-shop/web"] = {"/cache", "/tmp/inner"};
  ASSERT_TRUE(
    translates({{"web", "scale: 2, ports: ['8080:80'], tmpfs: /tmp"}}));
  auto text = findings_text(site.findings);
  EXPECT_LT(text.find("VOLUME /cache"), text.find('\n')) << text;
  EXPECT_FALSE(says("/tmp/inner"));
}

} // namespace

} // namespace agora::compose
