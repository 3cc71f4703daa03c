// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// A real driver among more peers than it pings. A peer is alive if loopback has
// its gateway's address.
#include "actors/agent/network/network_driver.hpp"
#include "runtime/node/node_config.hpp"
#include "tests/network/kernel_fixture.hpp"
#include "tests/support/network_updates.hpp"

#include <caf/actor_system.hpp>

#include <condition_variable>

namespace agora::network {

namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class ManyPeersTest : public KernelTest {
public:
  void SetUp() override {
    KernelTest::SetUp();
    if (IsSkipped() || HasFatalFailure())
      return;
    driver.emplace(
      agent_network_settings{"/run/work", {}, {}, "198.18.0.1", 0, {"root"}},
      std::make_shared<firewall::rule_keeper>(
        firewall::rule_settings{"test", "172.27.0.0/20"},
        "/run/work/network/rules"));
    // Only now, so that its threads are in the new namespaces.
    driver->spawn_actors(system_.emplace(config_));
    driver->start([this] {
      const std::lock_guard guard{mutex_};
      has_news_ = true;
      woken_.notify_all();
    });
    auto all = empty_snapshot(40);
    all.set_sequence(++sequence_);
    driver->receive(all.SerializeAsString());
    ASSERT_TRUE(await_report([&](const Report& report) {
      silent = report.state().condition().peers_size();
      return silent > 0;
    }));
  }

  void TearDown() override {
    if (driver)
      driver->stop_actors();
    system_.reset();
  }

  bool await_report(const std::function<bool(const Report&)>& is_awaited) {
    auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes{2};
    for (Report report;;) {
      if (auto bytes = driver->take_report();
          bytes && report.ParseFromString(*bytes) && is_awaited(report))
        return true;
      if (std::unique_lock lock{mutex_};
          !woken_.wait_until(lock, deadline, [&] {
            return std::exchange(has_news_, false);
          }))
        return false;
    }
  }

  /// Returns when the kernel has it.
  void send(Update update) {
    update.set_sequence(++sequence_);
    driver->receive(update.SerializeAsString());
    EXPECT_TRUE(await_report([&](const Report& report) {
      return report.applied() == sequence_;
    }));
  }

  int silent = 0;
  std::optional<network_driver> driver;

private:
  std::mutex mutex_;
  std::condition_variable woken_;
  bool has_news_ = false;
  uint64_t sequence_ = 0;
  node_config config_;
  std::optional<caf::actor_system> system_;
};

TEST_F(ManyPeersTest, MachineThatDiedUnwatchedGetsNoFirstConnection) {
  EXPECT_EQ(silent, ping_planner::sample_size);
  shell("ip address add 10.216.20.1 dev lo");
  Update update;
  add_service(update, {"", "/db"}, 10,
              {task_address(20, 0), task_address(30, 0)});
  send(update);
  auto slots = shell("nft list map ip agora_0ad80000 slots");
  EXPECT_THAT(slots, HasSubstr("10.216.20.2"));
  EXPECT_THAT(slots, Not(HasSubstr("10.216.30.2")));
}

TEST_F(ManyPeersTest, LostGreetingIsRepeated) {
  shell("ip address add 10.216.20.1 dev lo");
  shell("nft 'table ip loss { chain in { type filter hook input priority 0;"
        "ip daddr 10.216.20.1 numgen inc mod 1000 0 drop; }; }'");
  Update update;
  add_service(update, {"", "/db"}, 10,
              {task_address(20, 0), task_address(30, 0)});
  send(update);
  EXPECT_THAT(shell("nft list map ip agora_0ad80000 slots"),
              Not(HasSubstr("10.216.30.2")));
}

TEST_F(ManyPeersTest, JoinAndLeaveChangeOnlyThatPeersEntries) {
  // A rewrite of all entries would undo this.
  shell(
    "ip neighbour replace 10.216.5.1 lladdr 02:00:00:00:00:05 dev agora-vx");
  auto entries = [] {
    return shell("(ip route; ip neighbour show dev agora-vx;"
                 "bridge fdb show dev agora-vx) | sort");
  };
  auto before = entries();
  Update update;
  auto& node = *update.add_nodes() = empty_snapshot(41).nodes(40);
  send(update);
  for (const auto* entry :
       {"10.216.40.0/24 via", "10.216.40.1 lladdr", "dst 198.18.0.41 "})
    EXPECT_THAT(entries(), HasSubstr(entry));
  node.set_address(node.address() + 1);
  send(update);
  EXPECT_THAT(entries(), HasSubstr("dst 198.18.0.42 "));
  node.clear_subnet();
  send(update);
  EXPECT_EQ(entries(), before);
}

} // namespace

} // namespace agora::network
