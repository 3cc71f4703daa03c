// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/dns/host_follower.hpp"
#include "tests/support/deterministic_actors.hpp"

namespace agora::discovery {

namespace {

using namespace std::chrono_literals;

class HostFollowerTest : public test::deterministic_actors {
protected:
  void SetUp() override {
    host_follower_options options;
    options.urls = std::make_shared<scheduler_urls>(
      std::vector<std::string>{"first", "second"});
    options.is_served = [](const std::string&) {
      return true;
    };
    options.put = [this](host_kind kind, const host_records& records) {
      if (kind == host_kind::master)
        served.push_back(records.at("leader"));
    };
    options.fetch = [this](const std::string& url,
                           const std::stop_token&) -> result<std::string> {
      if (!leaders.contains(url))
        return fail(errc::unreachable, "the scheduler is down");
      return R"({"masters": [{"leader": true, "host": ")" + leaders[url]
             + R"("}]})";
    };
    follower = spawn_host_follower(system(), std::move(options));
  }

  void TearDown() override {
    follower.reset();
    deterministic_actors::TearDown();
  }

  static std::set<dns_record> at(const std::string& address) {
    return {dns_record{address}};
  }

  /// What each scheduler that is up answers.
  std::map<std::string, std::string> leaders{{"first", "10.0.0.1"}};
  std::vector<std::set<dns_record>> served;
  owned_actor follower;
};

TEST_F(HostFollowerTest, KeepsItsRecordsUntilAnotherSchedulerAnswers) {
  advance(20s);
  leaders.clear();
  advance(20s);
  EXPECT_EQ(served, std::vector{at("10.0.0.1")});
  leaders["second"] = "10.0.0.2";
  advance(2s);
  EXPECT_EQ(served, (std::vector{at("10.0.0.1"), at("10.0.0.2")}));
}

TEST_F(HostFollowerTest, ServesTheNewestListAfterALookupHasHung) {
  hang_lane("dns host lookups");
  for (const auto* leader : {"10.0.0.1", "10.0.0.2", "10.0.0.3"}) {
    leaders["first"] = leader;
    advance(10s);
  }
  release_lane("dns host lookups");
  settle();
  EXPECT_EQ(served, (std::vector{at("10.0.0.1"), at("10.0.0.3")}));
}

} // namespace

} // namespace agora::discovery
