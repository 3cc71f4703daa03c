// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/run_job.hpp"
#include "tests/support/deterministic_actors.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace agora {

namespace {

/// Doubles a number in a job. Zero cancels its jobs.
using doubler_actor = caf::typed_actor<caf::reacts_to<int>>;

struct doubler_state {
  job_lane lane{"doubling", {.waiting = 1}};
};

using doubler_log = std::vector<std::string>;

doubler_actor::behavior_type
doubler(doubler_actor::stateful_pointer<doubler_state> self, doubler_log* log) {
  return {[self, log](int number) {
    if (number == 0)
      return self->state.lane.cancel();
    run_job(
      self, self->state.lane,
      [number](const std::stop_token&) -> result<int> {
        if (number < 0)
          throw std::runtime_error{"negative"};
        return 2 * number;
      },
      [log](const result<int>& doubled) {
        log->push_back(doubled ? std::to_string(*doubled)
                               : std::string{text_of(doubled.error())});
      });
  }};
}

class RunJobTest : public test::deterministic_actors {
protected:
  doubler_log run(std::initializer_list<int> numbers) {
    for (auto number : numbers)
      tell(actor, number);
    settle();
    return std::exchange(log, {});
  }

  doubler_log log;
  doubler_actor actor = spawn(doubler, &log);
};

TEST_F(RunJobTest, ResultsAndExceptionsReturnToTheActor) {
  EXPECT_EQ(run({21, -1}), (doubler_log{"42", "negative"}));
}

TEST_F(RunJobTest, AFullLaneRefusesAtOnce) {
  hang_lane("doubling");
  EXPECT_EQ(run({1, 2, 3}),
            doubler_log{"too many jobs wait in the lane \"doubling\""});
  release_lane("doubling");
  EXPECT_EQ(run({}), (doubler_log{"2", "4"}));
}

TEST_F(RunJobTest, CancelledJobsAnswerAndLaterOnesRun) {
  EXPECT_EQ(run({1, 2, 0, 3}), (doubler_log{"the job was cancelled",
                                            "the job was cancelled", "6"}));
}

TEST_F(RunJobTest, AnActorThatHasEndedGetsNothing) {
  hang_lane("doubling");
  run({1, 2});
  caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  settle();
  release_lane("doubling");
  EXPECT_EQ(run({}), doubler_log{});
}

} // namespace

} // namespace agora
