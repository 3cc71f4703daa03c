// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/testing/test_framework.hpp"

#include <gmock/gmock.h>

#include <set>

namespace agora::simulation {
namespace {

using namespace std::chrono_literals;
using namespace durable;
using testing::HasSubstr;

/// Runs what the test gives it in a transaction, and notes its reports.
struct puppet : scheduler {
  struct strings {
    std::function<status(context&)> action;
    std::map<std::string, owned_report> reports;
    std::set<std::string> drained_hosts;
  };

  puppet(context& given, strings& test) : cluster(given), test(test) {
    // nop
  }

  std::vector<route> routes() override {
    return {{"POST", "/act", "act", [this](const request&) {
               auto failed = test.action(cluster);
               return failed ? error_response(409, text_of(failed))
                             : response{};
             }}};
  }

  void owned_changed(const owned_report& report) override {
    test.reports[report.id] = report;
    for (const auto& one : report.instances)
      if (one.is_draining)
        test.drained_hosts.insert(one.host);
  }

  void task_ended(const task_report&, task_outcome) override {
    // nop
  }

  context& cluster;
  strings& test;
};

class OwnedTest : public testing::Test {
public:
  OwnedTest() {
    cluster.script([](const launched_task& task) {
      return task.process.command == "work" ? task_behavior::ends_after(1s)
                                            : task_behavior::resists();
    });
  }

  int act(std::function<status(context&)> action) {
    test.action = std::move(action);
    return api.request("POST", "/act").status;
  }

  void own(const char* definition) {
    ASSERT_EQ(act([&](context& in) {
                return in.own_app(*parse_json(definition));
              }),
              200);
  }

  owned_report await(verdict wanted, const std::string& id = "/db") {
    test.reports.erase(id);
    EXPECT_TRUE(cluster.run_until(
      [&] {
        return test.reports.contains(id) && test.reports[id].is == wanted;
      },
      10min));
    return test.reports[id];
  }

  json_value app() {
    return (
      *parse_json(api.request_services("GET", "/v2/apps/db").body))["app"];
  }

  static constexpr const char* database
    = R"({"id": "/db", "cmd": "serve", "numbered": true, "instances": 2,
          "volumes": {"data": 10}, "taskKillGracePeriodSeconds": 5,
          "constraints": [["hostname", "UNIQUE"]]})";

  puppet::strings test;
  test_cluster cluster{{.agents = std::vector<std::string>(
                          3, "cpus:4;mem:4096;disk:1000;ports:[31000-31099]")}};
  test_framework api{cluster, {"owner", "", [this](context& given) {
                                 return std::make_unique<puppet>(given, test);
                               }}};
};

TEST_F(OwnedTest, ASuccessorDeploysWhatWasAcknowledged) {
  own(database);
  cluster.crash_framework(*api.active());
  auto report = await(verdict::succeeded);
  EXPECT_EQ(report.health, "fine");
  ASSERT_EQ(report.instances.size(), 2);
  EXPECT_TRUE(report.instances[0].is_available);
  EXPECT_NE(report.instances[0].number, report.instances[1].number);
  EXPECT_EQ(app()["labels"]["agora.owner"].text(), "owner");
}

TEST_F(OwnedTest, AChangeByOthersIsUndone) {
  own(database);
  await(verdict::succeeded);
  api.request_services("PUT", "/v2/apps/db", R"({"instances": 1})");
  await(verdict::succeeded);
  EXPECT_EQ(app()["instances"].number(), 2);
}

TEST_F(OwnedTest, AnAppThatOthersDeleteReturnsWithItsVolumes) {
  own(database);
  auto keys = [](const owned_report& report) {
    std::set<std::string> all;
    for (const auto& one : report.instances)
      all.insert(one.key);
    return all;
  };
  auto before = keys(await(verdict::succeeded));
  EXPECT_THAT(api.request_services("DELETE", "/v2/apps/db").body,
              HasSubstr("belongs to the framework owner"));
  api.request_services("DELETE", "/v2/apps/db?force=true");
  EXPECT_EQ(keys(await(verdict::succeeded)), before);
}

TEST_F(OwnedTest, AMoveTakesTheVolumesAlongOnceTheNewIdIsFree) {
  own(database);
  auto volumes = [](const owned_report& report) {
    std::set<std::string> all;
    for (const auto& instance : report.instances)
      all.insert(instance.key.substr(instance.key.find('.')) + instance.host);
    return all;
  };
  auto before = volumes(await(verdict::succeeded));
  api.request_services("PUT", "/v2/apps/moved", R"({"cmd": "theirs"})");
  auto move = [](context& in) {
    return in.move_app("/db", parse_json(database)->set("id", "/moved"));
  };
  EXPECT_EQ(act(move), 200);
  EXPECT_EQ(act(move), 409);
  await(verdict::failed, "/moved");
  EXPECT_EQ(app()["tasksRunning"].number(), 2);
  api.request_services("DELETE", "/v2/apps/moved?force=true");
  cluster.crash_framework(*api.active());
  EXPECT_EQ(volumes(await(verdict::succeeded, "/moved")), before);
  EXPECT_TRUE(app().is_null());
}

TEST_F(OwnedTest, AnAppOfSomebodyElseIsNeitherChangedNorDeleted) {
  while (
    api.request_services("PUT", "/v2/apps/db", R"({"cmd": "theirs"})").status
    == 503)
    cluster.run_for(1s);
  own(database);
  EXPECT_THAT(await(verdict::failed).message, HasSubstr("does not belong"));
  act([](context& in) {
    return in.disown("/db");
  });
  cluster.run_for(1min);
  EXPECT_EQ(app()["cmd"].text(), "theirs");
}

TEST_F(OwnedTest, AnInvalidDefinitionFailsItsVerdictUntilItIsCorrected) {
  own(R"({"id": "/db", "cmd": "serve", "cpus": -1})");
  EXPECT_THAT(await(verdict::failed).message, HasSubstr("cpus"));
  EXPECT_THAT(to_json(api.get("/agora/explain")),
              HasSubstr("app /db has failed"));
  own(database);
  await(verdict::succeeded);
}

TEST_F(OwnedTest, AnIdIsTakenUntilItsDeletionHasEnded) {
  own(database);
  await(verdict::succeeded);
  act([](context& in) {
    return in.disown("/db");
  });
  auto again = [](context& in) {
    return in.own_app(*parse_json(database));
  };
  EXPECT_EQ(act(again), 409);
  cluster.run_for(1min);
  EXPECT_TRUE(app().is_null());
  EXPECT_EQ(act(again), 200);
}

TEST_F(OwnedTest, ItHearsOfADrainAndReplacesTheInstance) {
  own(database);
  auto gone = await(verdict::succeeded).instances.at(0);
  cluster.drain_agent(gone.host.back() - '0');
  ASSERT_TRUE(cluster.run_until(
    [&] {
      return !test.drained_hosts.empty();
    },
    1min));
  EXPECT_EQ(test.drained_hosts, std::set{gone.host});
  cluster.run_for(1min);
  EXPECT_EQ(act([&](context& in) {
              return in.replace_instance("/db", gone);
            }),
            200);
  auto instances = await(verdict::succeeded).instances;
  EXPECT_EQ(instances.size(), 2);
  EXPECT_EQ(std::ranges::count(instances, gone.host, &instance_report::host),
            0);
}

TEST_F(OwnedTest, AJobReportsItsOutcome) {
  act([](context& in) {
    return in.own_job(
      json_object{{"id", "/once"}, {"cmd", "work"}, {"once", true}});
  });
  await(verdict::succeeded, "/once");
  cluster.run_for(1min);
  EXPECT_EQ(cluster.count_tasks(v1::TASK_FINISHED), 1);
}

TEST_F(OwnedTest, ASecretIsMadeOnceAndKnownAfterATakeover) {
  auto generate = [](context& in) {
    return in.generate_secret("db/key");
  };
  act(generate);
  own(R"({"id": "/db", "cmd": "serve", "env": {"KEY": {"secret": "db/key"}}})");
  await(verdict::succeeded);
  auto value = api.secrets().at("db/key");
  EXPECT_EQ(app()["env"]["KEY"].text(), value);
  cluster.crash_framework(*api.active());
  act(generate);
  cluster.run_for(1min);
  EXPECT_EQ(api.secrets().at("db/key"), value);
  act([&](context& in) {
    EXPECT_TRUE(in.is_secret("db/key", value));
    EXPECT_FALSE(in.is_secret("db/key", ""));
    return status{};
  });
}

TEST_F(OwnedTest, RequestsAndCommandsCallBackWithinATransaction) {
  own(database);
  auto instance = await(verdict::succeeded).instances.at(0);
  api.script_requests([](const outgoing_request& asked) {
    return response{200, asked.url};
  });
  api.script_commands(
    [](const std::string& task, const instance_command& what) {
      return command_result{3, task + what.words[0]};
    });
  std::vector<std::string> answers;
  act([&](context& in) {
    EXPECT_TRUE(in.send({"file:///etc/passwd"}, [](const auto&) {}));
    return in.send({"http://db/"}, [&](const result<response>& got) {
      answers.push_back(got->body);
      EXPECT_FALSE(in.run(instance, {{"ls"}}, [&](const auto& outcome) {
        answers.push_back(outcome->output);
        EXPECT_FALSE(in.store("seen", ""));
      }));
    });
  });
  cluster.run_for(1s);
  EXPECT_EQ(answers,
            (std::vector<std::string>{"http://db/", instance.task + "ls"}));
}

TEST_F(OwnedTest, ANoteShowsUntilItsOwnerFallsSilent) {
  own(database);
  await(verdict::succeeded);
  act([](context& in) {
    in.annotate("/db", {{"It lags."}, "its archive is full"});
    return status{};
  });
  cluster.run_for(2s);
  auto shown = [&](const char* path) {
    return api.request_services("GET", path).body;
  };
  EXPECT_THAT(shown("/agora/explain/db"), HasSubstr("It lags."));
  EXPECT_THAT(shown("/agora/doctor"), HasSubstr("its archive is full"));
  cluster.crash_framework(0);
  cluster.crash_framework(1);
  cluster.run_for(2min);
  EXPECT_THAT(shown("/agora/doctor"), HasSubstr("does not report on it"));
  EXPECT_EQ(app()["tasksRunning"].number(), 2);
}

} // namespace
} // namespace agora::simulation
