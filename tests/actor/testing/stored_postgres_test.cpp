// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/durable/durable_machine.hpp"
#include "runtime/base/text_file.hpp"
#include "tools/agora-postgres/database.hpp"
#include "tools/agora-postgres/database_routes.hpp"

#include <gmock/gmock.h>

namespace agora::simulation {
namespace {

TEST(StoredPostgres, AfterARestoreAPrimaryOnAnOlderTimelineGetsNoLock) {
  auto stored = *parse_json(*read_text_file(
    AGORA_SOURCE_DIR "/tests/compatibility/durable/postgres-1.state", 1 << 20));
  durable::durable_machine machine{postgres::operator_framework(), "*", 1};
  for (const auto& [key, value] : stored["state"].members()) {
    auto text = value.text();
    if (key.starts_with("data/databases/"))
      text.insert(1, R"("awaitsElection": true,)");
    ASSERT_TRUE(key.ends_with("/leader") || !machine.load(key, text)) << key;
  }
  auto routes = machine.user().routes();
  auto route = std::ranges::find_if(routes, [](const auto& one) {
    return one.method == "PUT" && one.path == "/v1/+";
  });
  auto put = [&](const std::string& key, const std::string& body) {
    return machine
      .serve(*route,
             {.captures = {"kv/service/shop_db-1799089011905/" + key},
              .body = body,
              .headers = {{"x-consul-token", stored["credential"].text()}}})
      .body;
  };
  put("members/member0", R"({"state": "running", "timeline": 3})");
  EXPECT_EQ(put("leader", "member2"), "false");
  EXPECT_EQ(put("leader", "member0"), "true");
}

TEST(StoredPostgres, ARecordWithExtensionsOpensWhole) {
  auto text = *read_text_file(
    AGORA_SOURCE_DIR "/tests/compatibility/durable/postgres-2.record", 1 << 20);
  auto record = *postgres::database::decode(text);
  EXPECT_TRUE(record.has_watchers());
  EXPECT_EQ(record.app()["env"]["EXTENSIONS"].text(), "pg_trgm");
  auto stored = *parse_json(text);
  auto written = *parse_json(record.encode());
  for (const auto& [key, value] : stored.members())
    EXPECT_EQ(to_json(written[key]), to_json(value)) << key;
}

TEST(StoredPostgres, AReplacedDatabaseOpensWithItsUndo) {
  auto stored = *parse_json(*read_text_file(
    AGORA_SOURCE_DIR "/tests/compatibility/durable/postgres-3.state", 1 << 20));
  durable::durable_machine machine{postgres::operator_framework(), "*", 1};
  for (const auto& [key, value] : stored["state"].members()) {
    ASSERT_FALSE(machine.load(key, value.text())) << key;
    if (!key.starts_with("data/databases/"))
      continue;
    auto record = *parse_json(value.text());
    auto written
      = *parse_json(postgres::database::decode(value.text())->encode());
    for (const auto& [name, field] : record.members())
      EXPECT_EQ(to_json(written[name]), to_json(field)) << name;
  }
  auto routes = machine.user().routes();
  auto route
    = std::ranges::find(routes, "get_database", &durable::route::action);
  auto database
    = *parse_json(machine.serve(*route, {.captures = {"shop/db"}}).body);
  EXPECT_TRUE(database["canUndo"].is_true());
  EXPECT_EQ(database["replacement"]["kind"].text(), "restore");
  EXPECT_FALSE(database["earlier"].items().empty());
}

TEST(StoredPostgres, ARebuildTakesTheSuperuserFromTheGroup) {
  postgres::database db{.id = "/shop/db", .scope = "shop_db-7"};
  auto secret_of = [&](const char* variable) {
    return db.app()["env"][variable]["secret"].text();
  };
  EXPECT_EQ(secret_of("SUPERUSER_PASSWORD"), "shop/db/superuser");
  db.wanted.set("edition", postgres::current_edition);
  EXPECT_EQ(secret_of("SUPERUSER_PASSWORD"), "_postgres/shop/db/superuser");
  EXPECT_EQ(secret_of("STORE_PASSWORD"), "_postgres/shop/db/store-7");
  EXPECT_EQ(secret_of("REPLICATION_PASSWORD"), "shop/db/replication");
  EXPECT_EQ(secret_of("APP_PASSWORD"), "shop/db/password");
  EXPECT_THAT(db.store_secrets(), testing::Contains("shop/db/store-7"));
  db.has_new_secrets = true;
  EXPECT_THAT(postgres::database::decode(db.encode())->store_secrets(),
              testing::ElementsAre("_postgres/shop/db/store-7"));
  EXPECT_FALSE(postgres::check_stays_rebuilt(db, db.wanted));
  EXPECT_TRUE(postgres::check_stays_rebuilt(db, json_object{{"version", 15}}));
}

TEST(StoredPostgres, TheStateOfTheFirstReleaseOpens) {
  auto stored = *parse_json(*read_text_file(
    AGORA_SOURCE_DIR "/tests/compatibility/durable/postgres-1.state", 1 << 20));
  durable::durable_machine machine{postgres::operator_framework(), "*", 1};
  for (const auto& [key, value] : stored["state"].members())
    ASSERT_FALSE(machine.load(key, value.text())) << key;
  auto get = [&](const std::string& path, const std::string& rest) {
    auto routes = machine.user().routes();
    auto route = std::ranges::find_if(routes, [&](const auto& one) {
      return one.method == "GET" && one.path == path;
    });
    return *parse_json(
      machine
        .serve(*route,
               {.captures = {rest},
                .headers = {{"x-consul-token", stored["credential"].text()}}})
        .body);
  };
  auto database = get("/databases/+", "shop/db");
  EXPECT_EQ(database["wanted"]["backup"].text(), "offsite");
  EXPECT_TRUE(database["strict"].is_true());
  EXPECT_GT(database["archive"]["firstBackup"].number(), 0);
  auto leader
    = get("/v1/+", "kv/service/shop_db-1799089011905/leader").items().at(0);
  EXPECT_THAT(leader["Value"].text(), testing::StartsWith("bWVtYmVy"));
  EXPECT_NE(leader["Session"].text(), "");
  EXPECT_TRUE(machine.find_owned("/shop/db")
              && machine.find_owned("/shop/db-trial"));
}

} // namespace
} // namespace agora::simulation
