// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/resident_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

/// /db runs db:1 on a volume.
class SuccessorPullTest : public ResidentTest {
protected:
  SuccessorPullTest() {
    start("'image':'db:1',");
  }

  /// The last call; all are forgotten then.
  std::optional<v1::PullImage> asked() {
    std::optional<v1::PullImage> last;
    for (const auto& call : std::exchange(all_calls, {}))
      if (call.has_pull_image())
        last = call.pull_image();
    return last;
  }

  v1::PullImage release(const std::string& image = "db:2") {
    create("'image':'" + image + "',");
    return asked().value_or(v1::PullImage{});
  }

  void answer(const v1::PullImage& call, v1::ImagePull::State state,
              const std::string& message = {}) {
    v1::scheduler::Event event;
    auto& result = *event.mutable_image_pull();
    *result.mutable_task_id() = call.task_id();
    result.set_request(call.request());
    result.set_state(state);
    result.set_message(message);
    if (state == v1::ImagePull::PULLED)
      result.set_image_digest(digest);
    handle(event);
  }

  void report_usage(const std::vector<std::string>& unkept_paths) {
    v1::scheduler::Event event;
    auto& used = *event.mutable_usage()->add_tasks();
    used.mutable_task_id()->set_value(task());
    used.mutable_unkept_paths()->Assign(unkept_paths.begin(),
                                        unkept_paths.end());
    handle(event);
  }

  const std::string digest = "sha256:" + std::string(64, 'a');
};

TEST_F(SuccessorPullTest, TheOldInstanceRunsHoweverLongThePullTakes) {
  auto call = release();
  EXPECT_EQ(call.task_id().value(), task());
  EXPECT_THAT(call.container().DebugString(), HasSubstr("db:2"));
  for (int i = 0; i < 20; ++i) {
    answer(call, v1::ImagePull::PULLING, "3 MiB downloaded");
    pass(1000);
    EXPECT_EQ(asked().value_or(v1::PullImage{}).request(), call.request());
  }
  EXPECT_THAT(killed, IsEmpty());
  EXPECT_THAT(explanation_of("/db"), HasSubstr("db:2, 3 MiB downloaded"));
  answer(call, v1::ImagePull::PULLED);
  EXPECT_THAT(killed, SizeIs(1));
  EXPECT_EQ(offer_agent(), "LAUNCH");
  EXPECT_EQ(tasks.at(task()).container().image_pin().digest(), digest);
}

TEST_F(SuccessorPullTest, AFailureCountsAndIsRepeatedAfterTheBackoff) {
  auto call = release();
  for (int i = 0; i < 3; ++i) {
    answer(call, v1::ImagePull::FAILED, "no such tag");
    EXPECT_FALSE(asked());
    EXPECT_THAT(explanation_of("/db"), HasSubstr("agora app rollback /db"));
    pass(5000);
    auto next = asked().value_or(call);
    EXPECT_NE(std::exchange(call, next).request(), next.request());
  }
  EXPECT_THAT(killed, IsEmpty());
  auto health = get("/agora/explain/db")["health"];
  EXPECT_THAT(to_json(health), HasSubstr("crashing"));
  EXPECT_THAT(to_json(health), HasSubstr("no such tag"));
}

TEST_F(SuccessorPullTest, WithoutABackoffAFailureIsRepeatedEachSecond) {
  create("'image':'db:2','backoffSeconds':0,");
  answer(asked().value_or(v1::PullImage{}), v1::ImagePull::FAILED);
  EXPECT_FALSE(asked());
  pass(1000);
  EXPECT_TRUE(asked());
}

TEST_F(SuccessorPullTest, ABadMomentOfTheOldInstanceDoesNotStopIt) {
  answer(release(), v1::ImagePull::FAILED);
  for (auto state : {v1::TASK_UNREACHABLE, v1::TASK_RUNNING}) {
    update(task(), state, [](auto& news) {
      news.set_healthy(false);
    });
    for (int i = 0; i < 20; ++i)
      pass(1000);
    EXPECT_THAT(killed, IsEmpty());
  }
}

TEST_F(SuccessorPullTest, AnAnswerAboutAnEarlierReleaseStopsNothing) {
  auto first = release();
  auto second = release("db:3");
  answer(first, v1::ImagePull::PULLED);
  EXPECT_THAT(killed, IsEmpty());
  answer(second, v1::ImagePull::SKIPPED);
  EXPECT_THAT(killed, SizeIs(1));
}

TEST_F(SuccessorPullTest, ANewSchedulerAsksAgain) {
  release();
  fail_over();
  report_health(task(), true);
  EXPECT_THAT(killed, IsEmpty());
  answer(asked().value_or(v1::PullImage{}), v1::ImagePull::PULLED);
  EXPECT_THAT(killed, SizeIs(1));
}

TEST_F(SuccessorPullTest, ConsentToDiscardDoesNotHideAWrongPath) {
  create("'image':'db:1','discardVolumes':true,");
  report_usage({"/data"});
  EXPECT_THAT(explanation_of("/db"), HasSubstr("it writes to /data"));
}

TEST_F(SuccessorPullTest, ASilentAgentHoldsAReleaseUpForTwoMinutes) {
  auto pass_seconds = [this](int count) {
    for (int i = 0; i < count; ++i)
      pass(1000);
  };
  release();
  machine->disconnected();
  pass_seconds(130);
  EXPECT_THAT(killed, IsEmpty());
  resubscribe();
  report_health(task(), true);
  pass_seconds(110);
  EXPECT_THAT(killed, IsEmpty());
  pass_seconds(20);
  EXPECT_THAT(killed, SizeIs(1));
}

TEST_F(SuccessorPullTest, AStopWaitsForNoPull) {
  create("'image':'db:2','instances':0,");
  EXPECT_THAT(killed, SizeIs(1));
}

} // namespace
} // namespace agora::service
