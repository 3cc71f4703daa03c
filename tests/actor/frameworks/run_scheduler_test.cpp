// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/run_scheduler_actor.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "tests/support/scheduler_fixture.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using testing::ElementsAre;
using v1::scheduler::Call;

class RunScheduler : public test::scheduler_fixture {
protected:
  void start() {
    options_.command = {"printf", "hello"};
    options_.quiet = true;
    auto into = [this](std::string& text) {
      return [this, &text](std::string_view data) {
        text += data;
        return write_failure_;
      };
    };
    auto reader = [this](caf::actor_system&, const caf::strong_actor_ptr&) {
      return spawn(test::fake_sandbox_reader, files_);
    };
    scheduler_is(
      spawn(run_scheduler, driver_, options_, run_sinks{into(out_), into(err_)},
            std::function<sandbox_reader_actor(
              caf::actor_system&, const caf::strong_actor_ptr&)>{reader},
            outcome_));
    send_subscribed();
  }

  /// The task runs, and what it says cannot be written here.
  void run_unwritten(status why) {
    write_failure_ = std::move(why);
    start();
    send_offers({make_offer("o1", 1, 100)});
    take_calls();
    send_update("run-f1.1", v1::TASK_RUNNING);
  }

  /// The task was not launched at all.
  void send_void(const std::string& task, v1::TaskStatus::Reason reason) {
    event_type event;
    event.set_type(event_type::UPDATE);
    auto& status = *event.mutable_update()->mutable_status();
    status.mutable_task_id()->set_value(task);
    status.set_state(v1::TASK_LOST);
    status.set_source(v1::TaskStatus::SOURCE_MASTER);
    status.set_reason(reason);
    send(event);
  }

  run_options options_;
  status write_failure_;
  std::map<std::string, std::string> files_{{"run-f1.1/stdout", "hello"},
                                            {"run-f1.1/stderr", "oops"}};
  std::string out_;
  std::string err_;
  std::shared_ptr<run_outcome> outcome_ = std::make_shared<run_outcome>();
};

TEST_F(RunScheduler, RunsOneTaskAndCopiesItsOutput) {
  start();
  send_offers({make_offer("o1", 0.01, 1), make_offer("o2", 1, 100),
               make_offer("o3", 1, 100)});
  ASSERT_THAT(take_calls(),
              ElementsAre(Call::ACCEPT, Call::SUPPRESS, Call::DECLINE));
  auto tasks = launched();
  ASSERT_EQ(tasks.size(), 1u);
  EXPECT_FALSE(tasks[0].command().shell());
  EXPECT_EQ(tasks[0].command().value(), "printf");
  EXPECT_THAT(tasks[0].command().arguments(), ElementsAre("printf", "hello"));
  send_update("run-f1.1", v1::TASK_RUNNING);
  EXPECT_EQ(out_, "hello");
  EXPECT_EQ(err_, "oops");
  EXPECT_FALSE(end_);
  send_update("run-f1.1", v1::TASK_FINISHED);
  EXPECT_THAT(take_calls(), ElementsAre(Call::TEARDOWN));
  ASSERT_TRUE(end_);
  EXPECT_EQ(outcome_->status.state(), v1::TASK_FINISHED);
  EXPECT_EQ(out_, "hello") << "copied once";
}

// As `yes | head` ends.
TEST_F(RunScheduler, ATaskWhoseOutputNobodyReadsIsKilled) {
  run_unwritten(fail(errc::session_lost, "broken pipe"));
  EXPECT_THAT(take_calls(), testing::Contains(Call::KILL));
  send_update("run-f1.1", v1::TASK_KILLED);
  EXPECT_TRUE(end_);
  EXPECT_TRUE(outcome_->output_is_cut);
}

TEST_F(RunScheduler, OutputThatCannotBeKeptCostsTheTaskNothing) {
  run_unwritten(fail(errc::io_failed, "disk full"));
  EXPECT_THAT(take_calls(), testing::IsEmpty());
  send_update("run-f1.1", v1::TASK_FINISHED);
  EXPECT_TRUE(end_);
  EXPECT_TRUE(outcome_->output_is_cut);
}

TEST_F(RunScheduler, AnInterruptKillsTheTask) {
  start();
  send_offers({make_offer("o1", 1, 100)});
  send_update("run-f1.1", v1::TASK_RUNNING);
  take_calls();
  tell(caf::actor_cast<run_actor>(scheduler_), caf::close_atom::value);
  settle();
  EXPECT_THAT(take_calls(), ElementsAre(Call::KILL));
  send_update("run-f1.1", v1::TASK_KILLED, "terminated by signal SIGTERM");
  ASSERT_TRUE(end_);
}

TEST_F(RunScheduler, AnInterruptBeforeTheLaunchEndsItAtOnce) {
  start();
  tell(caf::actor_cast<run_actor>(scheduler_), caf::close_atom::value);
  settle();
  EXPECT_THAT(take_calls(), ElementsAre(Call::TEARDOWN));
  EXPECT_TRUE(end_);
}

TEST_F(RunScheduler, ALaunchThatNeverGotToTheLogIsNoEnd) {
  start();
  auto attempt = 0;
  for (auto reason : {v1::TaskStatus::REASON_INVALID_OFFERS,
                      v1::TaskStatus::REASON_TASK_UNKNOWN}) {
    send_offers({make_offer("o", 1, 100)});
    take_calls();
    auto task = "run-f1." + std::to_string(++attempt);
    ASSERT_EQ(launched().size(), 1u);
    EXPECT_EQ(launched()[0].task_id().value(), task);
    send_void(task, reason);
    EXPECT_THAT(take_calls(), ElementsAre(Call::REVIVE));
  }
}

TEST_F(RunScheduler, AnInterruptCountsForMoreThanALaunchThatWasLost) {
  start();
  send_offers({make_offer("o1", 1, 100)});
  tell(caf::actor_cast<run_actor>(scheduler_), caf::close_atom::value);
  send_void("run-f1.1", v1::TaskStatus::REASON_INVALID_OFFERS);
  ASSERT_TRUE(end_);
  EXPECT_EQ(outcome_->status.state(), v1::TASK_KILLED);
}

class RunGangTest : public RunScheduler {
protected:
  RunGangTest() {
    options_.gang = 2;
    start();
    event_type event;
    event.set_type(event_type::DEMANDS);
    send(event);
    EXPECT_THAT(take_calls(), ElementsAre(Call::SET_DEMANDS));
  }

  static v1::Offer one_rank(const std::string& id) {
    auto offer = make_offer(id, 1, 100);
    offer.set_demand("the gang's");
    offer.mutable_resources()->MergeFrom(resources_to_wire(*resources::of("ports", *ranges::from_intervals({{80, 80}}))));
    return offer;
  }
};

TEST_F(RunGangTest, LaunchesAllOrNone) {
  send_offers({one_rank("o1")});
  EXPECT_THAT(take_calls(), ElementsAre(Call::DECLINE));
  send_offers({one_rank("o2"), one_rank("o3")});
  ASSERT_THAT(take_calls(), ElementsAre(Call::ACCEPT, Call::SET_DEMANDS, Call::SUPPRESS));
  EXPECT_TRUE(taken_[0].accept().gang());
  EXPECT_EQ(launched().at(1).agent_id().value(), "agent-of-o3");
  send_void("run-f1.1.rank-0", v1::TaskStatus::REASON_INVALID_OFFERS);
  send_void("run-f1.1.rank-1", v1::TaskStatus::REASON_INVALID_OFFERS);
  ASSERT_THAT(take_calls(), ElementsAre(Call::REVIVE, Call::SET_DEMANDS));
  EXPECT_EQ(taken_[1].set_demands().demands(0).count(), 2U);
}

TEST_F(RunGangTest, EndsAsTheTaskThatBrokeIt) {
  send_offers({one_rank("o1"), one_rank("o2")});
  send_void("run-f1.1.rank-0", v1::TaskStatus::REASON_GANG_BROKEN);
  EXPECT_FALSE(end_);
  send_update("run-f1.1.rank-1", v1::TASK_FAILED);
  EXPECT_TRUE(end_);
  EXPECT_EQ(outcome_->status.state(), v1::TASK_FAILED);
}

TEST_F(RunGangTest, SucceedsOnlyWithItsLastTask) {
  send_offers({one_rank("o1"), one_rank("o2")});
  send_update("run-f1.1.rank-1", v1::TASK_FINISHED);
  EXPECT_NE(outcome_->status.state(), v1::TASK_FINISHED);
  send_update("run-f1.1.rank-0", v1::TASK_FINISHED);
  EXPECT_EQ(outcome_->status.state(), v1::TASK_FINISHED);
}

} // namespace
} // namespace agora
