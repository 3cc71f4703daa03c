// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/access_log.hpp"
#include "actors/discovery/routing/route_table.hpp"
#include "actors/discovery/user_follower.hpp"
#include "runtime/base/await_condition.hpp"
#include "tests/support/scratch_directory.hpp"
#include "tests/unit/actors/discovery/sample_services.hpp"

#include <cmath>

namespace agora::discovery {
namespace {

catalog::Service guarded_sample(const std::string& id, sample_labels labels,
                                const std::string& role = "*") {
  labels["0_AGORA_HTTP"] = "true";
  auto made = sample(id, labels, 1, 10'000);
  auto& rule = *made.mutable_definition()->add_access();
  rule.set_path("/admin");
  rule.set_role(role);
  rule.mutable_rule()->mutable_users()->set_secret("admins");
  return made;
}

pool_changes pools_with(const std::vector<catalog::Service>& services) {
  route_table table{{}};
  for (const auto& one : services)
    table.put("f" + one.definition().id(),
              std::make_shared<catalog::Service>(one));
  return table.take_changes();
}

TEST(BalancerKeys, NoKeyTakesSyntax) {
  using definition = catalog::Definition;
  const std::vector<void (*)(definition&, const std::string&)> changes{
    [](definition& app, const std::string& tail) {
      app.mutable_access(0)->set_path("/a" + tail);
    },
    [](definition& app, const std::string& tail) {
      app.mutable_access(0)->mutable_rule()->add_allow("10.0.0.1" + tail);
    },
    [](definition& app, const std::string& tail) {
      app.mutable_http()->set_prefix("/a" + tail);
    },
    [](definition& app, const std::string& tail) {
      app.mutable_http()->add_redirect_from("b.example" + tail);
    }};
  for (const auto& change : changes)
    for (const std::string tail :
         {"", "\nx", "'", "\"", " }", "#", "$", "%["}) {
      auto app = guarded_sample("/a", {{"0_VHOST", "a"}}).definition();
      change(app, tail);
      EXPECT_EQ(static_cast<bool>(read_routes(app, {})), tail.empty()) << tail;
    }
}

TEST(BalancerKeys, EarlierLabelsDoNotStandInForANewAccessRule) {
  auto before = guarded_sample("/a", {}).definition();
  auto after = before;
  EXPECT_TRUE(may_stand_in(before, after));
  after.mutable_access(0)->mutable_rule()->add_allow("10.0.0.1");
  EXPECT_FALSE(may_stand_in(before, after));
}

TEST(BalancerKeys, AnAppWithoutTheRulesCannotJoinTheirGroup) {
  const sample_labels labels{{"0_VHOST", "a"}, {"DEPLOYMENT_GROUP", "g"}};
  auto pools
    = pools_with({guarded_sample("/a", labels), sample("/b", labels, 2)});
  const auto& shared = pools.at("f:_g")->backends.at("f:_g:0");
  EXPECT_EQ(shared.routing.settings.access.size(), 1U);
  EXPECT_EQ(shared.servers.size(), 1U);
}

TEST(BalancerKeys, OnlyALabelOrPublishOpensAUdpPort) {
  auto ports_of = [](const sample_labels& labels, uint32_t published) {
    auto app = sample("/a", labels, 1, 10'000).definition();
    app.mutable_ports(0)->set_protocol("udp");
    app.mutable_ports(0)->add_public_udp_ports(published);
    auto routing = read_routes(app, {})->ports[0].routing;
    EXPECT_TRUE(routing.ports.empty());
    return std::pair{routing.udp_ports, routing.public_udp_ports};
  };
  using ports = std::set<uint16_t>;
  EXPECT_EQ(ports_of({}, 0), std::pair(ports{}, ports{}));
  EXPECT_EQ(ports_of({}, 53), std::pair(ports{53}, ports{53}));
  EXPECT_EQ(ports_of({{"0_MODE", "udp"}}, 0),
            std::pair(ports{10'000}, ports{}));
}

TEST(UserFollower, OpensStoredUsersOnlyForTheirOwnTenant) {
  const scratch_directory scratch;
  std::filesystem::copy(AGORA_STORED_BALANCERS "/users-1.bin",
                        scratch.file("users"));
  auto lists_for = [&](const std::string& tenant) {
    auto own = *pools_with({guarded_sample("/a", {}, "shop")}).at("f:a");
    own.tenant = tenant;
    user_follower follower{scratch.file("users"),
                           std::make_shared<https::link_slot>()};
    follower.poll({{"f:a", std::make_shared<pool>(own)}});
    return follower.lists();
  };
  EXPECT_TRUE(lists_for("shop").at({"shop", "admins"}).contains("ann"));
  EXPECT_TRUE(lists_for("ads").empty());
}

TEST(AccessLog, ReadsAStoredFile) {
  const scratch_directory scratch;
  std::filesystem::copy(AGORA_STORED_BALANCERS "/requests-1.log",
                        scratch.file("100.log"));
  auto page = access_log{scratch.file(""), 1 << 20}.read({"services:web"});
  EXPECT_EQ(to_json(page["requests"]),
            R"([{"time":1799055012.345,"client":"203.0.113.9","status":200,)"
            R"("milliseconds":12,"bytes":5310,"method":"GET","path":"/admin",)"
            R"("host":"web.example"}])");
}

TEST(AccessLog, StaysWithinItsLimitAndPagesWithoutAGap) {
  constexpr uint64_t limit = 800'000;
  const scratch_directory scratch;
  access_log log{scratch.file(""), limit};
  auto pipe = log.open_writer();
  int64_t written = 0;
  for (int round = 0; round < 12; ++round) {
    std::string lines;
    while (lines.size() < 90'000)
      lines += std::to_string(++written) + " f:a:0 ::1 200 1 1 GET / a\n";
    ASSERT_EQ(::write(pipe.get(), lines.data(), lines.size()),
              std::ssize(lines));
    ASSERT_TRUE(await_condition(std::chrono::seconds{60}, [&] {
      return !log.read({"f:a", 0, written})["requests"].items().empty();
    }));
  }
  uint64_t bytes = 0;
  for (const auto& one : std::filesystem::directory_iterator{scratch.file("")})
    bytes += one.is_regular_file() ? one.file_size() : 0;
  EXPECT_THAT(bytes,
              testing::AllOf(testing::Le(limit), testing::Gt(limit / 2)));
  std::vector<int64_t> times;
  request_query query{"f:a"};
  for (auto more = true; more;) {
    auto page = log.read(query);
    for (const auto& one : page["requests"].items())
      times.push_back(std::llround(one["time"].number() * 1000));
    query.after = std::llround(page["next"].number());
    more = page["more"].is_true();
  }
  EXPECT_EQ(times.back(), written);
  EXPECT_EQ(times.back() - times.front() + 1, std::ssize(times));
}

} // namespace
} // namespace agora::discovery
