// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/actor/testing/played_postgres.hpp"

namespace agora::simulation {
namespace {

using testing::HasSubstr;

class PostgresReplacementTest : public testing::Test, public played_postgres {
public:
  PostgresReplacementTest() {
    api.request("PUT", "/databases/shop/db",
                R"({"image": "pg", "version": 15, "edition": 3, "size": 256,
                    "mem": 256, "backup": "offsite"})");
    EXPECT_TRUE(play_until([&] {
      return view()["archive"]["firstBackup"].number() > 0;
    }));
    first = serving();
  }

  void begin(const std::string& verb, const std::string& body = "{}") {
    auto answer = api.request("POST", "/" + verb + "/shop/db", body);
    ASSERT_EQ(answer.status, 202) << answer.body;
    second = view()["replacement"]["newScope"].text();
  }

  void replace_operator() {
    auto active = *api.active();
    cluster.crash_framework(active);
    cluster.restart_framework(active);
  }

  std::string step() {
    return view()["replacement"]["step"].text();
  }

  void await_step(const std::string& wanted) {
    ASSERT_TRUE(play_until([&] {
      return step() == wanted;
    }))
      << to_json(view());
    play();
  }

  /// Until they are deleted, and are not yet restored as the undo.
  void await_moving_old_members() {
    using namespace std::chrono_literals;
    for (int round = 0; round < 2000 && step() != "parking"; ++round)
      play(50ms);
    while (api.request_services("DELETE", "/agora/deleted/shop/db?dryRun=true")
             .status
           == 404) {
      ASSERT_EQ(step(), "parking");
      cluster.run_for(10ms);
    }
  }

  void take_id(const std::string& name) {
    auto answer = api.request_services("PUT", "/v2/apps/shop/" + name,
                                       R"({"cmd": "theirs", "instances": 0})");
    ASSERT_EQ(answer.status, 201) << answer.body;
  }

  static constexpr const char* restore = R"({"at": 2000})";
  static constexpr const char* upgrade
    = R"({"image": "pg17", "version": 17, "edition": 3})";
  std::string first;
  std::string second;
};

TEST_F(PostgresReplacementTest, ARestoreTakesTheNameAndEachUndoSwapsBack) {
  begin("restore", restore);
  EXPECT_EQ(api.request("PATCH", "/databases/shop/db", "{}").status, 409);
  EXPECT_EQ(api.request("POST", "/undo/shop/db").status, 409);
  await_step("done");
  auto restored = second;
  EXPECT_EQ(serving(), restored);
  EXPECT_EQ(app("db")["env"]["RESTORE_SCOPE"].text(), first);
  EXPECT_EQ(app("db-undo")["instances"].number(), 0);
  EXPECT_TRUE(app("db-next").is_null());
  EXPECT_GT(view()["replacement"]["pauseSeconds"].number(), 0);
  for (const auto& expected : {first, restored}) {
    begin("undo");
    await_step("done");
    EXPECT_EQ(serving(), expected);
  }
}

TEST_F(PostgresReplacementTest, TheUndoIsDeletedAlone) {
  EXPECT_EQ(api.request("DELETE", "/databases/shop/db-undo").status, 404);
  begin("restore", restore);
  await_step("done");
  EXPECT_EQ(api.request("DELETE", "/databases/shop/db-undo").status, 202);
  EXPECT_TRUE(play_until([&] {
    return app("db-undo").is_null();
  }));
  EXPECT_EQ(serving(), second);
  EXPECT_EQ(api.request("POST", "/undo/shop/db").status, 409);
}

TEST_F(PostgresReplacementTest, OnlyARepeatedFailureOfABackupCounts) {
  outcomes = {{"backup", {1, "", "ERROR: the primary stops"}}};
  api.request("POST", "/backup/shop/db");
  play();
  play();
  EXPECT_NE(view()["state"].text(), "failed");
  EXPECT_TRUE(play_until([&] {
    return view()["state"].text() == "failed";
  }));
}

TEST_F(PostgresReplacementTest, ANewOperatorGoesOnFromEachStep) {
  begin("restore", restore);
  std::set<std::string> seen;
  ASSERT_TRUE(play_until([&] {
    auto now = step();
    if (seen.insert(now).second)
      replace_operator();
    return now == "done";
  }));
  EXPECT_THAT(seen, testing::IsSupersetOf({"preparing", "starting"}));
  play();
  EXPECT_EQ(serving(), second);
}

TEST_F(PostgresReplacementTest, TheCheckAwaitsAPrimaryThatIsBrieflyAway) {
  begin("import");
  await_step("loading");
  // Without play(), no member renews its lock.
  cluster.run_for(std::chrono::seconds{30});
  api.request("POST", "/loaded/shop/db",
              to_json(json_object{{"scope", second}}));
  await_step("done");
  EXPECT_EQ(serving(), second);
}

TEST_F(PostgresReplacementTest, ACancellationAtAnyTimeLosesNoWrite) {
  // Each round cancels a little later, until that is refused.
  for (int delay = 0;; ++delay) {
    begin("import");
    ASSERT_TRUE(play_until([&] {
      return step() == "loading";
    }));
    api.request("POST", "/loaded/shop/db",
                to_json(json_object{{"scope", second}}));
    cluster.run_for(std::chrono::milliseconds{delay * delay * 40});
    if (delay % 2 == 1)
      replace_operator();
    if (delay > 10)
      play();
    if (api.request("POST", "/cancel/shop/db").status == 409)
      break;
    await_step("failed");
    ASSERT_EQ(serving(), first) << delay;
    ASSERT_FALSE(sets[second].has_served) << delay;
    ASSERT_LT(delay, 20);
  }
  EXPECT_TRUE(sets[second].has_served);
  await_step("done");
  EXPECT_EQ(serving(), second);
  EXPECT_EQ(api.secrets().size(), 4) << "no attempt leaves one behind";
}

TEST_F(PostgresReplacementTest, MembersThatFailUnderTheNameGiveItBack) {
  begin("restore", restore);
  broken_scope = second;
  await_step("failed");
  EXPECT_EQ(serving(), first);
  EXPECT_THAT(view()["replacement"]["failure"].text(), HasSubstr("primary"));
}

TEST_F(PostgresReplacementTest, AFailedUndoCanBeTriedAgain) {
  begin("restore", restore);
  await_step("done");
  auto restored = second;
  begin("undo");
  broken_scope = first;
  await_step("failed");
  EXPECT_EQ(serving(), restored);
  broken_scope.clear();
  begin("undo");
  await_step("done");
  EXPECT_EQ(serving(), first);
}

TEST_F(PostgresReplacementTest, AnotherAppWithTheUndosIdFailsIt) {
  // It comes before the old members are deleted, and then afterwards.
  for (auto is_late : {false, true}) {
    begin("restore", restore);
    if (is_late)
      await_moving_old_members();
    take_id("db-undo");
    await_step("failed");
    EXPECT_EQ(serving(), first);
    EXPECT_THAT(view()["replacement"]["failure"].text(),
                HasSubstr("/shop/db-undo exists"));
    EXPECT_EQ(app("db-undo")["cmd"].text(), "theirs");
    api.request_services("DELETE", "/v2/apps/shop/db-undo?force=true");
  }
  begin("restore", restore);
  await_step("done");
  EXPECT_EQ(serving(), second);
}

TEST_F(PostgresReplacementTest, AnotherAppWithTheNextIdFailsAnUndo) {
  begin("restore", restore);
  await_step("done");
  auto restored = second;
  take_id("db-next");
  begin("undo");
  await_step("failed");
  EXPECT_EQ(serving(), restored);
  api.request_services("DELETE", "/v2/apps/shop/db-next?force=true");
  begin("undo");
  await_step("done");
  EXPECT_EQ(serving(), first);
}

TEST_F(PostgresReplacementTest, AnotherAppWithTheDatabasesIdEndsTheWaiting) {
  begin("restore", restore);
  await_moving_old_members();
  take_id("db");
  cluster.run_for(std::chrono::minutes{16});
  EXPECT_EQ(view()["state"].text(), "failed");
  EXPECT_THAT(view()["message"].text(), HasSubstr("/shop/db exists"));
  api.request_services("DELETE", "/v2/apps/shop/db?force=true");
  await_step("failed");
  EXPECT_EQ(serving(), first);
}

TEST_F(PostgresReplacementTest, MovingMembersAreNotForgotten) {
  begin("restore", restore);
  await_moving_old_members();
  EXPECT_EQ(api.request_services("DELETE", "/agora/deleted/shop").status, 409);
  await_step("done");
  begin("undo");
  await_step("done");
  EXPECT_EQ(serving(), first);
}

TEST_F(PostgresReplacementTest, TheOldMembersGetNoLockFromTheCopyOn) {
  auto has_copied = false;
  api.script_commands([&](const auto&, const durable::instance_command& what) {
    has_copied |= what.words.at(1) == "copy";
    return durable::command_result{
      0, what.words[1] == "-c"
           ? "00000001"
           : R"({"archivedAt": 9e9, "firstBackup": 1000, "lastBackup": 9e9})"};
  });
  begin("upgrade", upgrade);
  ASSERT_TRUE(play_until([&] {
    auto was_copying = has_copied;
    play();
    EXPECT_FALSE(was_copying && sets[first].has_lock);
    return step() == "done";
  }));
  EXPECT_TRUE(has_copied);
  EXPECT_EQ(view()["wanted"]["version"].number(), 17);
  // That time's backup needs the old version.
  api.request("POST", "/restore/shop/db", R"({"at": 2000, "as": "/shop/old"})");
  EXPECT_EQ(api.get("/databases/shop/old")["wanted"]["version"].number(), 15);
}

TEST_F(PostgresReplacementTest, AFailedCopyOrAFailoverDuringItChangesNothing) {
  for (const auto& [verb, outcome] :
       {std::pair{"copy", durable::command_result{1, "", "ERROR: no type"}},
        {"-c", durable::command_result{0, "00000002\n"}}}) {
    outcomes = {{verb, outcome}};
    begin("upgrade", upgrade);
    await_step("failed");
    EXPECT_EQ(serving(), first);
    EXPECT_EQ(view()["wanted"]["version"].number(), 15);
  }
}

TEST_F(PostgresReplacementTest, BadRequestsBeginNothing) {
  for (auto [path, body] : {std::pair{"/restore", "{}"},
                            {"/restore", R"({"lost": true})"},
                            {"/restore", R"({"at": 999})"},
                            {"/restore", R"({"at": 2000, "image": "mine"})"},
                            {"/upgrade", R"({"image": "pg", "version": 15})"},
                            {"/undo", "{}"},
                            {"/loaded", "{}"},
                            {"/cancel", "{}"}})
    EXPECT_GE(api.request("POST", std::string{path} + "/shop/db", body).status,
              400)
      << path << body;
  EXPECT_TRUE(view()["replacement"].is_null());
}

} // namespace
} // namespace agora::simulation
