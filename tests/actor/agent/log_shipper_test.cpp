// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/shipping/log_shipper.hpp"
#include "tests/support/deterministic_actors.hpp"
#include "tests/support/scratch_directory.hpp"

#include <fstream>

namespace agora {

namespace {

using namespace std::chrono_literals;

class LogShipperTest : public test::deterministic_actors {
protected:
  using texts = std::vector<std::string>;

  void SetUp() override {
    start();
  }

  void TearDown() override {
    shipper.reset();
    deterministic_actors::TearDown();
  }

  void start() {
    shipper.emplace(
      system(), work.path(),
      [this](const otlp::Request& request,
             const std::stop_token&) -> result<http_response> {
        for (const auto& part : request.parts())
          for (const auto& line : part.scope().lines())
            sent.push_back(line.body().text());
        return answer;
      },
      wall());
    settle();
  }

  /// A task that has written its name.
  void launch(const std::string& name) {
    const std::filesystem::path sandbox
      = work.file("sandboxes/framework/executor/run/" + name);
    std::filesystem::create_directories(sandbox);
    std::ofstream{sandbox / "stdout"} << name << '\n';
    shipper->follow(sandbox, otlp::describe_source(name, "host", "jobs", {}));
  }

  scratch_directory work;
  std::optional<log_shipper> shipper;
  http_response answer{200};
  texts sent;
};

TEST_F(LogShipperTest, RetriesAfterThePauseThatTheReceiverAsksFor) {
  answer = {503, {{"Retry-After", "10"}}};
  launch("first");
  advance(11s);
  EXPECT_EQ(sent, texts{"first"});
  EXPECT_EQ(shipper->report->problem(), "the receiver answers HTTP 503");
  answer = {200};
  advance(1min);
  EXPECT_EQ(sent, (texts{"first", "first"}));
  EXPECT_EQ(shipper->report->problem(), "");
}

TEST_F(LogShipperTest, BacksOffFromAFailingReceiver) {
  answer = {503};
  launch("first");
  advance(10min);
  // Seven shorter pauses, and then one each 16 to 32 s.
  EXPECT_GE(sent.size(), 25u);
  EXPECT_LE(sent.size(), 44u);
}

TEST_F(LogShipperTest, RecordsNewTasksWhileTheReceiverHangs) {
  hang_lane("log receiver");
  launch("first");
  advance(1min);
  launch("second");
  settle();
  EXPECT_TRUE(std::filesystem::exists(work.file("shipping/second")));
  release_lane("log receiver");
  advance(1min);
  EXPECT_EQ(sent, (texts{"first", "second"}));
}

TEST_F(LogShipperTest, AStopOnASlowDiskLosesAndRepeatsNothing) {
  launch("first");
  advance(1s);
  hang_lane("shipped files");
  launch("second");
  advance(1s);
  shipper.reset();
  settle();
  release_lane("shipped files");
  settle();
  EXPECT_EQ(system().registry().running(), 0u);
  start();
  advance(1min);
  EXPECT_EQ(sent, (texts{"first", "second"}));
}

} // namespace

} // namespace agora
