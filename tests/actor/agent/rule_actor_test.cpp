// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/rule_actor.hpp"
#include "tests/support/deterministic_actors.hpp"

#include <gmock/gmock.h>

namespace agora::firewall {

namespace {

using namespace std::chrono_literals;
using network::RuleState;
using ::testing::ElementsAre;

struct fake_rule_effects : rule_effects {
  rule_outcome apply(RuleState& state, bool, bool) override {
    rounds.push_back(state.assigned().size());
    return {{}, failure, {}};
  }

  bool watch(const std::stop_token&) override {
    return std::exchange(is_flushed, false);
  }

  std::vector<std::string> resolve(const std::string&) override {
    return addresses;
  }

  /// The number of closed ports in each.
  std::vector<size_t> rounds;
  status failure;
  bool is_flushed = false;
  std::vector<std::string> addresses;
};

class RuleActorTest : public test::deterministic_actors {
public:
  void SetUp() override {
    keeper
      = spawn_rule_actor(system(), {}, kernel, [this](rule_snapshot latest) {
          snapshot = std::move(latest);
        });
  }

  void TearDown() override {
    caf::anon_send_exit(keeper, caf::exit_reason::kill);
    deterministic_actors::TearDown();
  }

  void close_port(uint32_t port) {
    tell(keeper, rule_edit{[port](RuleState& state) {
                             (*state.mutable_assigned())[port] = "task";
                             return true;
                           },
                           [this](const status& err) {
                             answers.push_back(code_of(err));
                           }});
    settle();
  }

  std::shared_ptr<fake_rule_effects> kernel
    = std::make_shared<fake_rule_effects>();
  caf::actor keeper;
  rule_snapshot snapshot;
  std::vector<errc> answers;
};

TEST_F(RuleActorTest, ChangesWaitForTheKernelAndShareTheNextRound) {
  hang_lane("firewall");
  for (uint32_t port : {1, 2, 3})
    close_port(port);
  EXPECT_THAT(answers, ElementsAre());
  release_lane("firewall");
  settle();
  EXPECT_THAT(kernel->rounds, ElementsAre(1, 3));
  EXPECT_THAT(answers, ElementsAre(errc::none, errc::none, errc::none));
}

TEST_F(RuleActorTest, EachWaitTimesOutWhileNftHangs) {
  hang_lane("firewall");
  close_port(1);
  advance(60s);
  close_port(2);
  advance(60s);
  EXPECT_THAT(answers, ElementsAre(errc::timeout));
  advance(60s);
  EXPECT_THAT(answers, ElementsAre(errc::timeout, errc::timeout));
}

TEST_F(RuleActorTest, LoadsTheRulesAgainOnlyWhenTheWatchAsks) {
  kernel->failure = fail(errc::io_failed, "nft has failed");
  close_port(1);
  EXPECT_THAT(answers, ElementsAre(errc::io_failed));
  kernel->failure = {};
  advance(10s);
  EXPECT_THAT(kernel->rounds, ElementsAre(1));
  kernel->is_flushed = true;
  advance(watch_interval);
  EXPECT_THAT(kernel->rounds, ElementsAre(1, 1));
  EXPECT_FALSE(snapshot.outcome.table);
}

TEST_F(RuleActorTest, RetriesANameThatDidNotResolve) {
  machine_list machines;
  machines.hosts.add_hosts("balancer");
  tell(keeper, machines);
  advance(45s);
  EXPECT_THAT(snapshot.state.machines().hosts(), ElementsAre());
  kernel->addresses = {"10.0.0.2"};
  advance(30s);
  EXPECT_THAT(snapshot.state.machines().hosts(), ElementsAre("10.0.0.2"));
}

TEST_F(RuleActorTest, CarriesOutItsLastChangesBeforeItEnds) {
  hang_lane("firewall");
  close_port(1);
  close_port(2);
  caf::anon_send_exit(keeper, caf::exit_reason::user_shutdown);
  settle();
  release_lane("firewall");
  settle();
  EXPECT_THAT(kernel->rounds, ElementsAre(1, 2));
  EXPECT_EQ(system().registry().running(), 0U);
}

} // namespace

} // namespace agora::firewall
