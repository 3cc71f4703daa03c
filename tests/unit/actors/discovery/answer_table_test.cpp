// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/dns/answer_table.hpp"
#include "tests/unit/actors/discovery/sample_services.hpp"

namespace agora::discovery {
namespace {

class AnswerTableTest : public testing::Test {
protected:
  static steady_time at(int seconds) {
    return steady_time{std::chrono::seconds{seconds}};
  }

  void put(catalog::Instance::State state, bool is_numbered = false) {
    auto service = sample("/a");
    service.mutable_instances(0)->set_state(state);
    if (is_numbered)
      service.mutable_instances(0)->set_number(0);
    auto made = std::make_shared<pool>();
    made->members.push_back(std::make_shared<catalog::Service>(service));
    table.put("f:a", made);
  }

  /// The second at which a drain that is in progress at `now` ends.
  int drain_end(int now) {
    auto report = table.review({server_name("/a-1")}, at(now));
    EXPECT_EQ(report.busy.empty(), report.due == steady_time::max());
    return report.busy.empty() ? now
                               : static_cast<int>((*report.due - at(0))
                                                  / std::chrono::seconds{1});
  }

  answer_table table{std::chrono::seconds{5}, at(0)};
};

TEST_F(AnswerTableTest, DrainWaitsForNoAnswerAboutOthers) {
  put(catalog::Instance::STARTING);
  table.answered("f:a", at(99));
  put(catalog::Instance::READY);
  table.answered("f:b", at(99));
  put(catalog::Instance::DRAINING);
  table.answered("f:a", at(100));
  EXPECT_EQ(drain_end(100), 100);
}

TEST_F(AnswerTableTest, DrainWaitsForWhatRemainsOfTheLastAnswer) {
  put(catalog::Instance::READY);
  table.answered("f:a", at(90));
  table.answered("f:a", at(97));
  put(catalog::Instance::DRAINING);
  EXPECT_EQ(drain_end(100), 102);
  EXPECT_EQ(drain_end(102), 102);
}

TEST_F(AnswerTableTest, AnswerOutlivesThePool) {
  put(catalog::Instance::READY);
  table.answered("f:a", at(97));
  table.put("f:a", nullptr);
  table.review({}, at(98));
  EXPECT_EQ(drain_end(100), 102);
}

TEST_F(AnswerTableTest, RestartedServerAssumesAnAnswerAtItsStart) {
  put(catalog::Instance::DRAINING);
  EXPECT_EQ(drain_end(2), 5);
}

TEST_F(AnswerTableTest, LookupsDoNotProlongTheDrainOfANumberedInstance) {
  put(catalog::Instance::DRAINING, true);
  table.answered("f:a", at(99));
  EXPECT_EQ(drain_end(100), 104);
  table.answered("f:a", at(103));
  put(catalog::Instance::DRAINING, true);
  EXPECT_EQ(drain_end(104), 104);
}

} // namespace
} // namespace agora::discovery
