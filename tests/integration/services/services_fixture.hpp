// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_client.hpp"
#include "runtime/json/json_value.hpp"
#include "tests/integration/cluster/cluster_fixture.hpp"

#include <gmock/gmock.h>

#include <array>
#include <regex>
#include <set>

namespace agora {

/// For an app that runs one of Agora's programs, which a sanitizer inflates.
inline const std::string room_for_sanitizers = "resourceLimits: {mem: 512}\n";

/// A master, two agents and the service framework, all real processes.
class ServicesTest : public cluster_fixture {
protected:
  void SetUp() override {
    start_master();
    for (const auto* name : {"one", "two"})
      start_agent_with_ports(name);
    start_scheduler(0);
  }

  /// Tasks outlive every node, so they are stopped first.
  void TearDown() override {
    EXPECT_EQ(
      agora({"app", "destroy", "/", "--group", "--force", "--wait"}).code, 0);
  }

  /// Each agent offers a few ports that are reserved for this test.
  void start_agent_with_ports(const std::string& name) {
    std::string ranges;
    for (const auto& address : task_ports_[name]) {
      auto port = address.text().substr(address.text().find(':') + 1);
      ranges.append(ranges.empty() ? "" : ",")
        .append(port)
        .append("-")
        .append(port);
    }
    agent_resources = "cpus:4;mem:1024;disk:1024;ports:[" + ranges + "]";
    start_agent(name);
  }

  /// Returns once it answers, itself or through the active one.
  void start_scheduler(size_t which) {
    schedulers.at(which)
      = std::make_unique<child_process>(std::vector<std::string>{
        program("agorad"), "services", "--master", master_address(), "--listen",
        api_addresses_.at(which).text(), "--log-file", file("services.log"),
        std::string{"--root="} + (is_root ? "true" : "false")});
    ASSERT_TRUE(eventually([&] {
      return !get("/v2/leader", which)["leader"].is_null();
    }))
      << contents(file("services.log"));
  }

  std::string url(size_t which = 0) const {
    return "http://" + api_addresses_.at(which).text();
  }

  json_value get(const std::string& path, size_t which = 0) const {
    auto response = http_exchange({"GET", url(which) + path, {}, {}, {}}, {});
    auto parsed = parse_json(response ? response->body : "");
    return parsed ? *parsed : json_value{};
  }

  /// `agora app deploy` of YAML, or of JSON.
  ended_program deploy(const std::string& definition,
                       const std::vector<std::string>& flags = {"--wait"}) {
    std::ofstream{file("definition")} << definition;
    std::vector<std::string> words{"app", "deploy", file("definition"),
                                   "--wait-timeout", "50s"};
    words.insert(words.end(), flags.begin(), flags.end());
    return agora(std::move(words));
  }

  /// The first lines of an app in YAML.
  static std::string app(const std::string& id, const std::string& cmd) {
    return "id: " + id + "\ncpus: 0.1\nmem: 16\ncmd: |\n  " + cmd + "\n";
  }

  /// Answers 200 for each file of the test's directory.
  std::string web_server() const {
    return "exec /usr/bin/python3 -m http.server -b 127.0.0.1 -d " + file("")
           + " $PORT0";
  }

  std::set<std::string> tasks_of(const std::string& id,
                                 size_t which = 0) const {
    std::set<std::string> ids;
    auto listed = get("/v2/apps" + id + "/tasks", which);
    for (const auto& task : listed["tasks"].items())
      ids.insert(task["id"].text());
    return ids;
  }

  testing::AssertionResult reaches(const std::string& id, const char* count,
                                   double wanted, size_t which = 0) const {
    json_value seen;
    return testing::AssertionResult{eventually([&] {
             seen = get("/v2/apps" + id, which)["app"];
             return seen[count].is<double>() && seen[count].number() == wanted;
           })}
           << to_json(seen);
  }

  /// The id of the agent of this name.
  std::string id_of_agent(const std::string& name) const {
    std::smatch found;
    auto log = contents(file(name + ".log"));
    return std::regex_search(log, found, std::regex{R"([0-9a-f]{8}-S\d+)"})
             ? found.str()
             : "";
  }

  void touch(const std::string& name) const {
    std::ofstream{file(name)} << "x";
  }

  std::array<std::unique_ptr<child_process>, 2> schedulers;
  /// For schedulers that are started from now on.
  bool is_root = false;

private:
  std::array<reserved_address, 2> api_addresses_;
  std::map<std::string, std::array<reserved_address, 8>> task_ports_;
};

} // namespace agora
