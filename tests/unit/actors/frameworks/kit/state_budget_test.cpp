// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"

namespace agora::jobs {
namespace {

/// A commit_queue before masters that store ten bytes under a key.
class ValuePartsTest : public ::testing::Test {
protected:
  using values = std::map<std::string, std::string>;

  /// Stores its commits, and loads a new queue.
  values take_over() {
    while (auto commit = queue.take())
      for (const auto& [key, value] : commit->writes)
        if (stored.erase(key); value)
          stored[key] = *value;
    queue = {};
    queue.budget().set_masters_limits(R"({"valueBytes": 10})");
    values loaded;
    for (const auto& [key, value] : stored) {
      EXPECT_LE(value.size(), 10U) << key;
      if (auto whole = queue.load(key, value))
        loaded[key] = *whole;
    }
    return loaded;
  }

  kit::commit_queue queue;
  values stored;
};

TEST_F(ValuePartsTest, ValuesOfEachSizeReturnWholeAndLeaveNothingBehind) {
  take_over();
  for (size_t size : {0, 10, 11, 125, 20, 31, 5}) {
    std::string text;
    while (text.size() < size)
      text += std::to_string(text.size());
    text.resize(size);
    queue.write("a", std::string(200, 'x'));
    queue.write("a", text);
    queue.write("b", text + "b");
    EXPECT_EQ(take_over(), (values{{"a", text}, {"b", text + "b"}}));
  }
  queue.write("a", std::string(99, 'x'));
  take_over();
  queue.write("a", std::nullopt);
  queue.write("b", std::nullopt);
  take_over();
  EXPECT_THAT(stored, IsEmpty());
}

TEST_F(ValuePartsTest, AllPartsShareOneTransaction) {
  queue.write("large", std::string(size_t{1} << 20, 'x'));
  EXPECT_EQ(queue.take().value_or(kit::commit{}).writes.size(), 4U);
  EXPECT_EQ(queue.bytes(), 0U);
}

TEST_F(JobMachineTest, JobsFinishTheirWorkWithinTheMastersLimit) {
  constexpr size_t keys_limit = 200;
  machine->commits().budget().set_masters_limits(R"({"keys": 200})");
  deploy("/wide", "array: {count: 500}");
  size_t accepted = 0;
  while (accepted < keys_limit
         && apply({{item("/j" + std::to_string(accepted), "cpus: 1")}})
              == errc::none)
    ++accepted;
  EXPECT_GT(accepted, keys_limit / 4);
  auto work_off = [&](const std::string& run) {
    for (auto launched = offer(1'000); !launched.empty();
         launched = offer(1'000)) {
      EXPECT_LE(stored.size(), keys_limit);
      for (const auto& task : launched)
        finish(task);
    }
    EXPECT_EQ(record(run).state(), Run::SUCCEEDED);
    wait(one_minute);
  };
  work_off(start("/wide"));
  for (size_t i = 0; i < keys_limit; ++i)
    work_off(start("/j" + std::to_string(i % accepted)));
}

} // namespace
} // namespace agora::jobs
