// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/volume_objects.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "tests/unit/actors/master/sharing_fixture.hpp"
#include "tools/agora/site/site_reader.hpp"

namespace agora::test {

namespace {

using testing::HasSubstr;

/// The admin tool's plans, against a master.
class NamedVolumesTest : public SharingTest {
protected:
  master_plan plan(const std::string& yaml, const std::string& role = "") {
    site_contents site;
    read_site_text(yaml, "f.yaml", site);
    wanted_volumes wanted;
    for (const auto& object : site.objects)
      wanted.add(object);
    master_facts facts;
    facts.volumes = ask("get_volumes {}").volumes();
    auto agents = [this] {
      return session::AgentList{ask("get_agents { detailed: true }").agents()};
    };
    master_plan made{{}, site.errors};
    volume_planner{facts, agents, made}.add(wanted, role);
    return made;
  }

  /// @returns the errors.
  std::string carry_out(const master_plan& made) {
    if (!made.errors.empty())
      return made.errors.front();
    std::string errors;
    for (const auto& edit : made.edits)
      errors += bench.ask(edit.requests.front()).error().text();
    return errors;
  }

  std::string define(const std::string& keys, const std::string& role = "") {
    return carry_out(plan("{kind: volume, " + keys + "}", role));
  }

  named_volume find(const std::string& id) {
    return named_volumes_in(ask("get_volumes {}").volumes(), "")[id];
  }

  static constexpr auto machine = "cpus:4;disk:2000;mem:1024";
  peer first = attach("a1", machine);
  peer second = attach("a2", machine);
};

TEST_F(NamedVolumesTest, TheySpreadUnlessTheyBelongTogether) {
  EXPECT_EQ(carry_out(plan(R"([{kind: volume, id: /a}, {kind: volume, id: /b},
    {kind: volume, id: /c},
    {id: /app, container: {volumes: [{shared: /a}, {shared: /b}]}}])")),
            "");
  EXPECT_EQ(find("/a").agent, find("/b").agent);
  EXPECT_NE(find("/a").agent, find("/c").agent);
  EXPECT_EQ(define("id: /d, beside: [/a]"), "");
  EXPECT_EQ(find("/a").agent, find("/d").agent);
  EXPECT_THAT(define("id: /e, beside: [/a]"), HasSubstr("no active agent"));
  EXPECT_THAT(define("id: /e, beside: [/a, /c]"), HasSubstr("volume move"));
}

TEST_F(NamedVolumesTest, OfTwoConcurrentAppliesOnlyOneCreatesIt) {
  auto late = plan("{kind: volume, id: /a, host: " + second.id + "}");
  EXPECT_EQ(define("id: /a, host: " + first.id), "");
  EXPECT_THAT(carry_out(late), HasSubstr("exists on agent " + first.id));
  EXPECT_EQ(total(second), machine);
  EXPECT_EQ(define("id: /a, host: " + second.id, "other"), "");
}

TEST_F(NamedVolumesTest, ItsReservationFollowsItsSize) {
  for (const std::string size : {"10", "1GiB", "20"})
    EXPECT_EQ(define("id: /a, size: " + size + ", host: " + first.id), "");
  EXPECT_EQ(define("id: /a"), "");
  EXPECT_EQ(find("/a").size.milli(), 20'000);
  EXPECT_TRUE(record(first).destroyed.empty());
  bench.ask(volume_request(find("/a"), {}));
  EXPECT_EQ(total(first), machine);
}

TEST_F(NamedVolumesTest, BadKeysAreRefused) {
  for (const std::string keys : {"size: 0", "size: big", "sise: 1", "host: []",
                                 "host: nowhere", "beside: /b", "beside: [/b]"})
    EXPECT_THAT(define("id: /a, " + keys), HasSubstr("f.yaml: volume /a: "));
}

TEST_F(NamedVolumesTest, OnlyAChangeOfItsOwnVolumesIsATenants) {
  auto size = scalar_amount::of_milli(1000);
  auto own = plan_named_volume("shop", "/a", {}, size);
  EXPECT_EQ(role_of_volume_change({own.begin(), own.end()}), "shop");
  for (const auto& more :
       {make_operation(operation::RESERVE, reserved("shop", "cpus:1")),
        plan_named_volume("other", "/a", size, {}).front()}) {
    own.back() = more;
    EXPECT_EQ(role_of_volume_change({own.begin(), own.end()}), "");
  }
}

} // namespace

} // namespace agora::test
