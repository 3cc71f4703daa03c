// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/health/check_machine.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using namespace std::chrono_literals;

class CheckMachineTest : public testing::Test {
protected:
  static v1::HealthCheck http_check(uint32_t port, uint32_t failures = 3) {
    v1::HealthCheck check;
    check.set_type(v1::HealthCheck::HTTP);
    check.mutable_http()->set_port(port);
    check.set_delay_seconds(0);
    check.set_interval_seconds(1);
    check.set_timeout_seconds(2);
    check.set_grace_period_seconds(5);
    check.set_consecutive_failures(failures);
    return check;
  }

  /// Lets seconds pass. Each port answers with its entry of `statuses`, or
  /// never.
  /// @returns the reports: 'H' healthy, 'U' unhealthy, 'K' kill, 'C' a check.
  std::string run(int seconds, const std::map<uint32_t, int>& statuses) {
    std::string reports;
    for (; seconds > 0; --seconds, now += 1s) {
      machine.tick(now);
      for (auto all = machine.take_outputs(); !all.empty();
           all = machine.take_outputs()) {
        for (auto& output : all) {
          if (auto* probe = std::get_if<network_probe>(&output);
              probe && statuses.contains(probe->port))
            machine.attempt_ended(
              {probe->attempt, statuses.at(probe->port), {}}, now);
          else if (auto* report = std::get_if<check_report>(&output))
            reports += report->kill       ? 'K'
                       : !report->healthy ? 'C'
                       : *report->healthy ? 'H'
                                          : 'U';
        }
      }
    }
    return reports;
  }

  /// Follows the machine's deadlines for `span`. Each attempt ends after
  /// `takes` with `code`.
  /// @returns when it has reported, counted from the call.
  std::vector<std::chrono::nanoseconds>
  follow(std::chrono::seconds span, std::optional<int> code,
         std::chrono::milliseconds takes = 0ms) {
    std::vector<std::chrono::nanoseconds> reports;
    auto began = now;
    while (machine.next_deadline()
           && *machine.next_deadline() <= began + span) {
      machine.tick(now = std::max(now, *machine.next_deadline()));
      for (const auto& output : machine.take_outputs()) {
        ++attempts;
        machine.attempt_ended(
          {std::get<network_probe>(output).attempt, code, {}}, now += takes);
      }
      reports.insert(reports.end(), machine.take_outputs().size(), now - began);
    }
    return reports;
  }

  int attempts = 0;
  checks_start what;
  check_machine machine;
  check_machine::time_point now;
};

TEST_F(CheckMachineTest, ReportsTransitionsOnlyAndKillsAtTheLimit) {
  what.health_checks = {http_check(1)};
  machine.start(what, now);
  EXPECT_EQ(run(2, {{1, 500}}), "");
  EXPECT_EQ(run(2, {{1, 302}}), "H");
  EXPECT_EQ(run(2, {{1, 500}}), "U");
  EXPECT_EQ(run(1, {{1, 200}}), "H");
  EXPECT_EQ(run(9, {{1, 500}}), "UK");
  EXPECT_FALSE(machine.next_deadline());
}

TEST_F(CheckMachineTest, AFailureDuringABackupsPauseDoesNotCount) {
  what.health_checks = {http_check(1, 1)};
  machine.start(what, now);
  EXPECT_EQ(run(2, {{1, 200}}), "H");
  machine.was_paused_since = [end = now + 10s](const auto&, auto since) {
    return since < end;
  };
  EXPECT_EQ(run(10, {}), "");
  EXPECT_EQ(run(5, {{1, 200}}), "");
  EXPECT_EQ(run(5, {}), "K");
}

TEST_F(CheckMachineTest, UnhealthyAfterHurriesButCountsOneFailureAnInterval) {
  auto& check = what.health_checks.emplace_back(http_check(1, 0));
  check.set_interval_seconds(30);
  check.set_unhealthy_after(3);
  machine.start(what, now);
  EXPECT_EQ(run(89, {{1, 500}}), "");
  EXPECT_EQ(run(20, {{1, 500}}), "U");
  machine.start(what, now);
  EXPECT_EQ(run(10, {{1, 500}}), "");
  EXPECT_EQ(run(1, {{1, 200}}), "H");
  EXPECT_EQ(run(89, {{1, 500}}), "");
  EXPECT_EQ(run(1, {{1, 500}}), "U");
}

TEST_F(CheckMachineTest, HurriedCheckRepeatsQuicklyUntilItPasses) {
  what.health_checks.emplace_back(http_check(1)).set_hurried(true);
  machine.start(what, now);
  EXPECT_EQ(run(1, {{1, 500}}), "");
  EXPECT_EQ(machine.next_deadline(), now - 990ms);
  EXPECT_EQ(run(1, {{1, 200}}), "H");
  EXPECT_EQ(machine.next_deadline(), now);
}

TEST_F(CheckMachineTest, HurriedCheckFailsExactlyWhenAnUnhurriedOneDoes) {
  auto& check = what.health_checks.emplace_back(http_check(1));
  check.set_interval_seconds(7);
  for (auto grace : {0, 8, 30})
    for (auto delay : {0, 15})
      for (auto takes : {0ms, 3ms, 1'900ms})
        for (auto code : {std::optional<int>{}, std::optional{500}}) {
          check.set_grace_period_seconds(grace);
          check.set_delay_seconds(delay);
          check.set_hurried(false);
          machine.start(what, now);
          auto expected = follow(100s, code, takes);
          ASSERT_EQ(expected.size(), 2U);
          check.set_hurried(true);
          machine.start(what, now);
          EXPECT_EQ(follow(100s, code, takes), expected)
            << grace << " " << delay << " " << takes.count();
        }
}

TEST_F(CheckMachineTest, ServerThatSeldomWorksPassesNoExtraAttempt) {
  auto& check = what.health_checks.emplace_back(http_check(1));
  check.set_hurried(true);
  check.set_interval_seconds(60);
  check.set_grace_period_seconds(300);
  machine.start(what, now);
  auto reports_after = [&](std::optional<int> code) {
    machine.tick(now = std::max(now, *machine.next_deadline()));
    auto probe = std::get<network_probe>(machine.take_outputs().at(0));
    machine.attempt_ended({probe.attempt, code, code ? "" : "reset"}, now);
    return machine.take_outputs().size();
  };
  for (auto code : {500, 200, 500, 200, 200, 200, 200, 500, 200, 200, 200, 200})
    EXPECT_EQ(reports_after(code), 0U);
  // A reset connection has no code.
  EXPECT_EQ(reports_after(std::nullopt), 0U);
  for (int i = 0; i < 4; ++i)
    EXPECT_EQ(reports_after(200), 0U);
  EXPECT_EQ(reports_after(200), 1U);
}

TEST_F(CheckMachineTest, ManyHurriedChecksShareALimitedRate) {
  what.health_checks.emplace_back(http_check(1)).set_hurried(true);
  for (int i = 0; i < 40; ++i) {
    what.task.task = task_id{std::to_string(i)};
    machine.start(what, now);
  }
  follow(1s, 500);
  EXPECT_EQ(attempts, 40 * 11);
}

TEST_F(CheckMachineTest, PlainCheckIsHurriedUntilItsServerIsAvailable) {
  auto& check = what.check.emplace();
  check.set_type(v1::CheckInfo::HTTP);
  check.set_delay_seconds(0);
  check.set_interval_seconds(30);
  machine.start(what, now);
  follow(3s, std::nullopt);
  EXPECT_EQ(follow(1s, 503).size(), 1U);
  EXPECT_EQ(follow(1s, 200).size(), 1U);
  EXPECT_EQ(machine.next_deadline(), now + 30s);
}

TEST_F(CheckMachineTest, ZeroFailuresNeverKillsAndKeepsChecking) {
  what.health_checks = {http_check(1, 0)};
  machine.start(what, now);
  EXPECT_EQ(run(100, {}), "U");
  EXPECT_EQ(run(5, {{1, 200}}), "H");
}

TEST_F(CheckMachineTest, TaskIsHealthyOnlyIfAllChecksPass) {
  what.health_checks = {http_check(1), http_check(2)};
  machine.start(what, now);
  EXPECT_EQ(run(3, {{1, 200}, {2, 500}}), "");
  EXPECT_EQ(run(1, {{1, 200}, {2, 200}}), "H");
}

TEST_F(CheckMachineTest, RestartRepeatsNoReportAndGrantsNoNewGracePeriod) {
  what.health_checks = {http_check(1)};
  what.healthy = true;
  machine.start(what, now);
  EXPECT_EQ(run(3, {{1, 200}}), "");
  machine.start(what, now);
  EXPECT_EQ(run(1, {{1, 500}}), "U");
}

TEST_F(CheckMachineTest, PlainCheckReportsEachNewAnswerAndNeverKills) {
  auto& check = what.check.emplace();
  check.set_type(v1::CheckInfo::HTTP);
  check.mutable_http()->set_port(1);
  check.set_interval_seconds(1);
  machine.start(what, now);
  EXPECT_EQ(run(15, {{1, 500}}), "");
  EXPECT_EQ(run(9, {{1, 500}}), "C");
  EXPECT_EQ(run(9, {{1, 503}}), "C");
}

TEST_F(CheckMachineTest, CommandIsKilledAtItsTimeoutAndThenForgotten) {
  auto check = http_check(1);
  check.set_type(v1::HealthCheck::COMMAND);
  what.health_checks = {check};
  machine.start(what, now);
  machine.tick(now);
  auto container
    = std::get<container_start>(machine.take_outputs().at(0)).container;
  machine.tick(now + 2s);
  EXPECT_EQ(std::get<container_signal>(machine.take_outputs().at(0)).container,
            container);
  machine.container_changed(
    container_exited{container, exit_status::make_exited(0)}, now + 2s);
  EXPECT_THAT(
    machine.take_outputs(),
    testing::ElementsAre(testing::VariantWith<containers_forget>(testing::_)));
}

} // namespace
} // namespace agora
