// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr;

class DeletionTest : public ServiceTest {
protected:
  void create_and_delete(const std::string& id, const std::string& fields) {
    put(id, fields);
    converge();
    request("DELETE", "/v2/apps" + id);
    converge();
    pass(1000);
  }

  answer restore(const std::string& target) {
    return request("POST", "/agora/restore" + target);
  }
};

TEST_F(DeletionTest, RestoresTheNamedVersionButNeverOverALiveApp) {
  create_and_delete("/web", "'cmd':'first'");
  create_and_delete("/web", "'cmd':'second'");
  fail_over();
  auto first = get("/agora/deleted")["deleted"].items().at(0);
  EXPECT_EQ(restore("/web?deletedAt=" + first["deletedAt"].text()).status, 200);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"first", 1}}));
  EXPECT_EQ(restore("/web").status, 409);
}

TEST_F(DeletionTest, ARestoreYieldsAServicePortThatWasTaken) {
  create_and_delete("/web", "'cmd':'x','ports':[12345]");
  put("/other", "'cmd':'x','ports':[12345]");
  EXPECT_THAT(field_value(restore("/web").raw.headers, "Agora-Warning"),
              HasSubstr("gets a new service port"));
  EXPECT_NE(to_json(get("/v2/apps/web")["app"]["ports"]), "[12345]");
}

TEST_F(DeletionTest, ARestoreInterruptsTheDeletionOfAGroup) {
  put("/db", "'cmd':'db'");
  request(
    "POST", "/v2/groups",
    "{'id':'/shop','dependencies':['/db'],'apps':[{'id':'web','cmd':'web'}]}");
  converge();
  request("DELETE", "/v2/groups/shop");
  EXPECT_EQ(restore("/shop").status, 200);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"db", 1}, {"web", 1}}));
  EXPECT_EQ(to_json(get("/v2/groups/shop")["dependencies"]), R"(["/db"])");
}

TEST_F(DeletionTest, AnAppWithoutVolumesIsForgottenAfterAWeek) {
  create_and_delete("/old", "'cmd':'x'");
  pass(timestamp{7} * 86'400'000);
  create_and_delete("/new", "'cmd':'x'");
  fail_over();
  EXPECT_EQ(restore("/old").status, 404);
  EXPECT_EQ(restore("/new").status, 200);
}

TEST_F(DeletionTest, AnEmptyGroupGivesWayToAnApp) {
  create_and_delete("/shop/front/web", "'cmd':'x'");
  put("/shop", "'cmd':'x'");
  EXPECT_EQ(request("GET", "/v2/groups/shop/front").status, 404);
  EXPECT_EQ(restore("/shop/front/web").status, 422);
}

TEST(ServiceTableTest, RefusesUnknownKeysAndCorruptValues) {
  service_context context{1};
  EXPECT_EQ(code_of(context.table.load("future/a", "")),
            errc::version_mismatch);
  for (const std::string key :
       {"service/a", "callbacks", deleted_table::prefix})
    EXPECT_EQ(code_of(context.table.load(key, "\xff")), errc::store_corrupt)
      << key;
}

} // namespace
} // namespace agora::service
