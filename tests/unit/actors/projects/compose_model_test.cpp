// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/compose_model.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

namespace agora {

namespace {

using testing::HasSubstr;
using compose_cases = std::vector<std::pair<std::string, std::string>>;

class ComposeModelTest : public testing::Test {
protected:
  void write(const std::string& name, const std::string& text) {
    std::filesystem::path path = root + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream{path} << text;
  }

  /// `keys` begin on line 4.
  void write_web(const std::string& keys,
                 const std::string& name = "compose.yaml") {
    write(name, "services:\n web:\n  image: i\n  " + keys + "\n");
  }

  /// A part of the model as JSON with single quotes, or the refusal.
  std::string read(const compose::model_path& path = {}) {
    auto found = compose::read_model(options);
    if (!found)
      return text_of(found.error());
    last = *found;
    const auto* part = &last.project;
    for (const auto& key : path)
      part = &(*part)[key];
    auto text = to_json(*part);
    std::ranges::replace(text, '"', '\'');
    return text;
  }

  std::string web(const std::string& key) {
    return read({"services", "web", key});
  }

  scratch_directory scratch;
  std::string root = scratch.file("My_Shop.1");
  compose::model_options options{{}, {}, {}, {}, root, {{"A", "a"}, {"E", ""}}};
  compose::model last;
};

TEST_F(ComposeModelTest, GivesEachKeyItsLongForm) {
  for (const auto& [written, expected] : compose_cases{
         {"user: $A ${E-x}${E:-${U:-{y}}} ${A:+z} $$A $1", "'a {y} z $A $1'"},
         {"environment: {A: , B: 1.10, C: 010, D: yes, F: '010', U: }",
          "{'A':'a','B':'1.1','C':'8','D':'yes','F':'010','U':null}"},
         {"labels: [a=b=c, d]", "{'a':'b=c','d':''}"},
         {"labels: {<<: [{a: 1, b: 1}, {b: 2}], a: 3}", "{'a':'3','b':'1'}"},
         {"command: a 'b c' \"\" d\\ e && f", "['a','b c','','d e']"},
         {"command: []", "[]"},
         {"mem_limit: 1.5kb", "'1536'"},
         {"tty: false", "null"},
         {"init: 'no'", "false"},
         {"healthcheck: {test: x, interval: 90.5s}",
          "{'interval':'1m30.5s','test':['CMD-SHELL','x']}"},
         {"ports: ['[::1]:1-2:53/udp']",
          "[{'host_ip':'::1','mode':'ingress','protocol':'udp','published':'1-"
          "2','target':53}]"},
         {"volumes: ['/a:/b/:ro']", "[{'bind':{},'read_only':true,'source':'/"
                                    "a','target':'/b','type':'bind'}]"},
         {"volumes: ['d:/d']\nvolumes: {d: }",
          "[{'source':'d','target':'/d','type':'volume','volume':{}}]"},
         {"environment: {D: 2024-01-01}", "{'D':'2024-01-01'}"},
         {"extra_hosts: {h: ['[::1]', 1.2.3.4]}", "['h=1.2.3.4','h=::1']"},
         {"networks: []", "{'default':null}"},
         {"x-agora: {env: {V: 1.10, W: $A}}", "{'env':{'V':1.10,'W':'a'}}"}}) {
    write_web(written);
    EXPECT_EQ(web(written.substr(0, written.find(':'))), expected);
  }
}

TEST_F(ComposeModelTest, RefusesMistakesWithFileAndLine) {
  for (const auto& [written, cause] : compose_cases{
         {"prots: []",
          "services.web: unknown key 'prots'; did you mean ports?"},
         {"x-agroa: {http: {paths: {/a: {allow: [1]}}}}", "call it x-agora"},
         {"ports: 80", "expected a list"},
         {"ports: [70000]", "expected a port"},
         {"user: 1", "text in quotes"},
         {"user: a: b", "unexpected colon"},
         {"user: !rest a", "unknown tag"},
         {"user: ${E:?ask Ann}", "E needs a value: ask Ann"},
         {"user: ${A/x/y}", "is not a variable"},
         {"image: j", "given twice"},
         {"mem_limit: $U", "the variable U is not set"},
         {"volumes: ['dat:/d']\nvolumes: {data: }", "did you mean data?"},
         {"extra_hosts: ['h:,']", "a host and its address"},
         {"networks: [n]", "top-level `networks`"},
         {"secrets: [s]", "top-level `secrets`"},
         {"depends_on: [db]", "no service 'db'"},
         {"links: [db]\n db: {image: i, profiles: [p]}", "--profile p"},
         {"links: [db]\n db: {image: i, links: [web]}", "db -> web -> db"},
         {"extends: {file: compose.yaml, service: web}", "cycle"},
         {"env_file: lost.env", "lost.env"},
         {"scale: 2\n  container_name: cc", "several replicas"}}) {
    write_web(written);
    EXPECT_THAT(
      read(), AllOf(testing::StartsWith("compose.yaml:4: "), HasSubstr(cause)));
  }
}

TEST_F(ComposeModelTest, MergesTheOverrideUnlessAFileIsNamed) {
  write_web(
    "command: a\n  dns: a\n  expose: [1]\n  user: u\n  volumes: ['/old:/t']");
  write_web("command: b\n  dns: b\n  expose: !override [2]\n  user: !reset\n  "
            "volumes: [/t]",
            "compose.override.yaml");
  EXPECT_EQ(web("command"), "['b']");
  EXPECT_EQ(web("dns"), "['a','b']");
  EXPECT_EQ(web("expose"), "['2']");
  EXPECT_EQ(web("user"), "null");
  EXPECT_EQ(web("volumes"), "[{'target':'/t','type':'volume','volume':{}}]");
  EXPECT_EQ(last.place_of({"services", "web", "dns", "0"}), "compose.yaml:5");
  EXPECT_EQ(last.place_of({"services", "web", "dns", "1"}),
            "compose.override.yaml:5");
  options.files = {"compose.yaml"};
  EXPECT_EQ(web("command"), "['a']");
}

TEST_F(ComposeModelTest, FindsAndNamesTheProjectFromASubdirectory) {
  options.working_directory += "/sub";
  write_web("");
  EXPECT_EQ(read({"name"}), "'my_shop1'");
  write_web("user: $COMPOSE_PROJECT_NAME\nname: N$A");
  EXPECT_EQ(web("user"), "'na'");
  write(".env", "COMPOSE_PROJECT_NAME=set");
  EXPECT_EQ(read({"name"}), "'set'");
  options.project_name = "Given";
  EXPECT_THAT(read(), HasSubstr("name 'Given' must be"));
}

TEST_F(ComposeModelTest, LeavesOutInactiveServicesWithTheirVolumes) {
  write_web("profiles: [p]\n  volumes: ['data:/d']\nvolumes: {data: }");
  EXPECT_EQ(read(), "{'name':'my_shop1','services':{}}");
  options.profiles = {"p"};
  EXPECT_EQ(read({"volumes"}), "{'data':{'name':'my_shop1_data'}}");
}

TEST_F(ComposeModelTest, ReadsEnvFiles) {
  write(".env", "\uFEFFA=hidden\r\nB=b\r\n");
  write("web.env", "export P = $A$B#c # d\nQ: '$A'\nR=\"\\$A\n$U\"\nS=hidden");
  write_web("env_file: web.env\n  environment: [S=s]");
  EXPECT_EQ(web("environment"), "{'P':'ab#c','Q':'$A','R':'$A\\n','S':'s'}");
  EXPECT_THAT(last.warnings,
              ElementsAre(HasSubstr("web.env:3: the variable U")));
  write("web.env", "P='\n'\nQ='secret");
  EXPECT_EQ(read(), "web.env:3: this quote is not closed");
}

TEST_F(ComposeModelTest, OtherFilesHaveTheirOwnDirectory) {
  write_web("build: .\n  user: $A$B", "sub/part.yaml");
  write("sub/.env", "A=hidden\nB=b");
  write("compose.yaml", "include: [sub/part.yaml]");
  EXPECT_EQ(web("user"), "'ab'");
  EXPECT_THAT(web("build"), HasSubstr(root + "/sub'"));
  write_web("extends: {file: sub/part.yaml, service: web}");
  EXPECT_EQ(web("user"), "'a'");
  EXPECT_THAT(web("build"), HasSubstr(root + "/sub'"));
  write("compose.yaml", "include: [compose.yaml]");
  EXPECT_THAT(read(), HasSubstr("cycle"));
}

TEST_F(ComposeModelTest, AnIncludeNeverGetsTheSecretOfAnother) {
  for (const std::string name : {"a", "b"}) {
    write(name + "/part.yaml", "secrets: {" + name + ": {environment: KEY}}");
    write(name + "/.env", "KEY=" + name);
  }
  write("compose.yaml", "include: [a/part.yaml, b/part.yaml]");
  EXPECT_THAT(read(), HasSubstr("b/part.yaml:1: another include"));
}

TEST_F(ComposeModelTest, FindsADockerfileByItsOtherNames) {
  for (const std::string name : {"Containerfile", "dockerfile", "Dockerfile"}) {
    write(name, "FROM i");
    EXPECT_EQ(read({"services", "web", "build", "dockerfile"}),
              "'" + name + "'");
  }
  write("app/Containerfile", "FROM i");
  write_web("build: app");
  EXPECT_EQ(read({"services", "web", "build", "dockerfile"}),
            "'Containerfile'");
}

TEST_F(ComposeModelTest, SaysHowToBuildADockerfileThatIsGivenAsAComposeFile) {
  for (const std::string name : {"Dockerfile.prod", "ops/web.containerfile"}) {
    write(name, "FROM i");
    options.files = {name};
    EXPECT_THAT(read(), HasSubstr("{build: {dockerfile: " + name));
  }
  write_web("user: a", options.files[0] = "dockerfile.compose.yml");
  EXPECT_EQ(web("user"), "'a'");
}

TEST_F(ComposeModelTest, AServiceCanTakeTheStoredVariablesWithoutAnyFile) {
  options.stored = [](const std::string&) {
    return compose::variables{{"KEY", "stored"}, {"PORT", "1"}};
  };
  write(".env", "DEBUG=1");
  write_web("environment: {PORT: 2}\n  x-agora: {storedVariables: true}");
  EXPECT_EQ(web("environment"), "{'KEY':'stored','PORT':'2'}");
  EXPECT_EQ(web("x-agora"), "null");
  write_web("x-agora: {storedVariables: false}");
  EXPECT_EQ(web("environment"), "null");
  write_web("x-agora: {storedVariables: [KEY]}");
  EXPECT_THAT(read(), HasSubstr("true or false"));
}

TEST_F(ComposeModelTest, CopiesOfANameOrAnImageAreLimited) {
  options.environment["A"] = std::string(size_t{20} << 20, 'a');
  write("compose.yaml",
        "services: {a: {image: $A, pre_start: [{}, {}, {}, {}, {}, {}]}}");
  EXPECT_THAT(read({"name"}), HasSubstr("more than 128 MiB"));
  options.project_name = std::string(256, 'a');
  EXPECT_THAT(read({"name"}), HasSubstr("1 to 255"));
}

TEST_F(ComposeModelTest, AllExpansionsShareOneLimit) {
  options.environment["A"] = std::string(size_t{5} << 20, 'a');
  write("part.yaml",
        "x-a: [&a $A$A, *a, *a]\nservices: {b: {image: *a}, c: {extends: b}}");
  write("compose.yaml", "include: [part.yaml, part.yaml]");
  EXPECT_EQ(read({"name"}), "'my_shop1'");
  write(".env", "B=$A$A\n");
  EXPECT_THAT(read({"name"}), HasSubstr("more than 128 MiB"));
}

} // namespace

} // namespace agora
