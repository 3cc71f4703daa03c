// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/network_actor.hpp"
#include "tests/support/deterministic_actors.hpp"
#include "tests/support/network_updates.hpp"

#include <gmock/gmock.h>

namespace agora::network {

namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct fake_network_effects : network_effects {
  result<bool> apply(const kernel_plan& plan, bool) override {
    scripts.push_back(plan.rules.script);
    return failure ? result<bool>{failure} : true;
  }

  kernel_findings greet(std::vector<peer_node>) override {
    return {};
  }

  kernel_findings watch_kernel(const std::stop_token&) override {
    return {.is_intact = !std::exchange(is_flushed, false)};
  }

  survey_findings watch_machine(const cluster::NetworkSettings&,
                                const std::optional<node_layout>&,
                                const std::optional<survey_findings>&,
                                const std::stop_token&) override {
    return {own_facts()};
  }

  void clear_lease_flows() override {
    ++walks;
  }

  status store_view(const view_write& write) override {
    replacements.push_back(write.replaces);
    return std::exchange(disk_failure, {});
  }

  std::vector<bool> replacements;
  status disk_failure;
  std::vector<std::string> scripts;
  status failure;
  bool is_flushed = false;
  int walks = 0;
};

class NetworkActorTest : public test::deterministic_actors {
public:
  void SetUp() override {
    books->wake = [] {};
    books->machine.receive(empty_snapshot(2));
    driver = spawn_network_actor(system(), books, kernel, 30s);
    tell(driver, view_change{});
    settle();
  }

  void TearDown() override {
    caf::anon_send_exit(driver, caf::exit_reason::kill);
    deterministic_actors::TearDown();
  }

  /// The leader serves the task at once.
  void admit() {
    auto task = own_member({"", "/web"}, 0);
    books->machine.add_member(task);
    tell(driver,
         task_wait{task_wait::goal::admission, task, [this](const status& err) {
                     answers.push_back(code_of(err));
                   }});
    settle();
    Update update;
    *update.add_served() = task.identity();
    receive(update);
  }

  void receive(const Update& update) {
    auto whole = books->machine.receive(update);
    books->journal.add(whole.value(), books->machine.inputs().view);
    tell(driver, view_change{});
    settle();
  }

  std::shared_ptr<network_books> books = std::make_shared<network_books>();
  std::shared_ptr<fake_network_effects> kernel
    = std::make_shared<fake_network_effects>();
  caf::actor driver;
  std::vector<errc> answers;
};

TEST_F(NetworkActorTest, TaskTimesOutWhileNftHangs) {
  hang_lane("network rules");
  admit();
  tell(driver, lease_end{});
  advance(29s);
  EXPECT_EQ(kernel->walks, 1);
  EXPECT_THAT(answers, ElementsAre());
  advance(1s);
  EXPECT_THAT(answers, ElementsAre(errc::timeout));
}

TEST_F(NetworkActorTest, HangingFlowsDelayNoTask) {
  hang_lane("network flows");
  tell(driver, lease_end{});
  advance(1s);
  admit();
  EXPECT_THAT(answers, ElementsAre(errc::none));
}

TEST_F(NetworkActorTest, HangingDiskDelaysNoTaskAndGetsTheViewBeforeTheEnd) {
  hang_lane("network view");
  admit();
  EXPECT_THAT(answers, ElementsAre(errc::none));
  receive({});
  receive({});
  caf::anon_send_exit(driver, caf::exit_reason::user_shutdown);
  settle();
  release_lane("network view");
  settle();
  EXPECT_THAT(kernel->replacements, ElementsAre(true, false));
  EXPECT_EQ(system().registry().running(), 0U);
}

TEST_F(NetworkActorTest, AppendsNothingToAViewThatWasNotStored) {
  hang_lane("network view");
  kernel->disk_failure = fail(errc::io_failed, "the disk is full");
  receive({});
  receive({});
  release_lane("network view");
  settle();
  receive({});
  EXPECT_THAT(kernel->replacements, ElementsAre(true, true));
}

TEST_F(NetworkActorTest, RetriesAFailedPlanAfterAPause) {
  kernel->failure = fail(errc::io_failed, "nft has failed");
  admit();
  kernel->failure = {};
  advance(999ms);
  EXPECT_THAT(answers, ElementsAre());
  advance(1ms);
  EXPECT_THAT(answers, ElementsAre(errc::none));
}

TEST_F(NetworkActorTest, FlushDuringAPlanIsFollowedByAWholeOne) {
  hang_lane("network rules");
  admit();
  kernel->scripts.clear();
  kernel->is_flushed = true;
  advance(check_interval);
  release_lane("network rules");
  settle();
  ASSERT_EQ(kernel->scripts.size(), 2U);
  EXPECT_THAT(kernel->scripts.back(), HasSubstr("delete table"));
}

TEST_F(NetworkActorTest, CompletesItsPlanAndClearsFlowsBeforeItEnds) {
  hang_lane("network rules");
  admit();
  caf::anon_send_exit(driver, caf::exit_reason::user_shutdown);
  settle();
  EXPECT_THAT(answers, ElementsAre(errc::timeout));
  EXPECT_EQ(system().registry().running(), 1U);
  release_lane("network rules");
  settle();
  EXPECT_EQ(kernel->walks, 1);
  EXPECT_EQ(system().registry().running(), 0U);
}

} // namespace

} // namespace agora::network
