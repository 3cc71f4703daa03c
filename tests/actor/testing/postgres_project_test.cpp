// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/actor/testing/played_postgres.hpp"
#include "tools/agora-postgres/project_keys.hpp"

namespace agora::simulation {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

result<postgres::project_plan> plan_of(const std::string& service,
                                       const char* wanted = "null") {
  return postgres::plan_for_project("/shop/db", *parse_json(service),
                                    *parse_json(wanted));
}

constexpr const char* present_keys = R"({
  "image": "pg", "version": 17, "instances": 3, "size": 2048, "mem": 1024,
  "extensions": "vector", "backup": "offsite", "settings": {}})";

TEST(PostgresProjectKeys, TheTagOfTheImageMustNameTheVersion) {
  auto plan_for = [](const std::string& image) {
    return plan_of(R"({"image": ")" + image + R"("})");
  };
  for (const auto* image :
       {"postgres:17", "postgres:17.2-alpine", "pgvector/pgvector:0.8.0-pg17",
        "postgis/postgis:17-3.5", "host:5000/postgres:17@sha256:16ab", ""})
    EXPECT_TRUE(plan_for(image)) << image;
  for (const auto* image :
       {"postgres", "postgres:latest", "postgres:16", "postgres:18",
        "host:17/postgres", "postgres:170", "postgres@sha256:17"})
    EXPECT_FALSE(plan_for(image)) << image;
}

TEST(PostgresProjectKeys, AFileTakesNothingAwayThatDataNeeds) {
  auto plan = *plan_of(R"({"image": "postgres:15",
                           "keys": {"size": "1GiB", "extensions": []}})",
                       present_keys);
  EXPECT_TRUE(plan.command.empty());
  EXPECT_EQ(plan.warnings.size(), 2);
  EXPECT_THAT(
    plan_of(R"({"keys": {"extensions": ["pg_trgm"], "instances": 3}})",
            present_keys)
      ->command,
    ElementsAre("update", "/shop/db", "--no-wait",
                "--extensions=vector pg_trgm"));
}

TEST(PostgresProjectKeys, NoKeyReachesTheImageOrTheSettings) {
  for (const std::string keys :
       {R"({"image": "mine"})", R"({"base": "mine"})", R"({"settings": {}})",
        R"({"extensions": ["a;b"]})", R"({"backup": "other"})",
        R"({"size": "big"})", R"({"instances": 0})", R"({"mem": {}})"})
    EXPECT_FALSE(plan_of(R"({"keys": )" + keys + "}", present_keys)) << keys;
}

/// The test stands in for the command that the operator runs.
class PostgresProjectTest : public testing::Test, public played_postgres {
public:
  PostgresProjectTest()
    : played_postgres([this](const std::vector<std::string>& words) {
        commands.push_back(words);
        return [this] {
          return std::exchange(outcome, {});
        };
      }) {
    // nop
  }

  durable::response provide() {
    return api.request("PUT", "/provide/shop/db", R"({"keys": {"size": 256}})");
  }

  static std::string state_in(const durable::response& answer) {
    return (*parse_json(answer.body))["state"].text();
  }

  void await_provided() {
    ASSERT_TRUE(play_until([&] {
      return state_in(provide()) == "ready";
    }))
      << provide().body;
  }

  void create() {
    EXPECT_EQ(state_in(provide()), "checking");
    api.request("PUT", "/databases/shop/db?replace=true",
                R"({"image": "pg", "version": 17, "edition": 3, "size": 256})");
    outcome.emplace();
    await_provided();
  }

  void withdraw(const std::string& query) {
    ASSERT_TRUE(play_until([&] {
      return state_in(api.request("DELETE", "/provide/shop/db" + query))
             == "ready";
    }));
    play();
  }

  std::vector<std::vector<std::string>> commands;
  std::optional<durable::command_result> outcome;
};

TEST_F(PostgresProjectTest, ARefusalOfTheChecksReachesTheProject) {
  provide();
  provide();
  outcome = {1, "", "Debian has no extension x\n"};
  EXPECT_THAT(provide().body, HasSubstr("no extension x"));
  EXPECT_EQ(commands.size(), 1);
  EXPECT_EQ(api.request("GET", "/databases/shop/db").status, 404);
}

TEST_F(PostgresProjectTest, DownKeepsTheDataUnlessItDeletesVolumes) {
  create();
  auto first = serving();
  ASSERT_NE(first, "");
  withdraw("");
  EXPECT_EQ(serving(), "");
  await_provided();
  EXPECT_EQ(serving(), first);
  withdraw("?data=true");
  create();
  EXPECT_NE(serving(), first);
  EXPECT_EQ(commands.size(), 2);
}

TEST_F(PostgresProjectTest, DownIsRefusedAtOnceDuringAReplacement) {
  create();
  ASSERT_EQ(api.request("POST", "/import/shop/db").status, 202);
  for (const std::string app : {"db", "db-next"})
    EXPECT_EQ(
      api.request("DELETE", "/provide/shop/" + app + "?dryRun=true").status,
      409);
}

TEST_F(PostgresProjectTest, NoEmptyDatabaseTakesThePlaceOfADeletedOne) {
  create();
  api.request("DELETE", "/databases/shop/db");
  EXPECT_THAT(provide().body, HasSubstr("undelete"));
}

TEST_F(PostgresProjectTest, OnlyThePasswordOfAppIsAmongTheProjectsSecrets) {
  create();
  std::vector<std::string> names;
  for (const auto& [name, value] : api.secrets())
    if (name.starts_with("shop/"))
      names.push_back(name);
  EXPECT_THAT(names, ElementsAre("shop/db/password"));
}

TEST_F(PostgresProjectTest, DownLeavesADatabaseThatTheFilesDoNotHave) {
  api.request("PUT", "/databases/shop/db",
              R"({"image": "pg", "version": 17, "size": 256})");
  EXPECT_EQ(api.request("DELETE", "/provide/shop/db?data=true").status, 404);
}

} // namespace
} // namespace agora::simulation
