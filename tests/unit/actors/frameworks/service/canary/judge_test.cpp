// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/canary/canary_watch.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora::service {
namespace {

/// Rollouts of 60 s at 5 % and 60 s at 50 %, judged every second.
class CanaryJudgeTest : public testing::Test {
protected:
  struct load {
    uint64_t requests;
    double stable_rate;
    double canary_rate;
  };

  using load_by_second = std::function<load(timestamp)>;

  /// @returns the second of the rollback; 0 for a promotion.
  timestamp roll_out(const load_by_second& load_at) {
    CanaryRecord record;
    record.set_balanced(true);
    record.add_steps()->set_seconds(60);
    canary_watch watch;
    watch.seen.coverage = traffic_coverage::complete;
    traffic_counts canary;
    traffic_counts stable;
    timestamp second = 0;
    watch.take_traffic(record, canary, stable, 0);
    for (auto percent : {5U, 50U}) {
      record.mutable_steps(0)->set_percent(percent);
      watch.shift(record, second * 1000);
      auto what = canary_verdict::action::wait;
      while (what == canary_verdict::action::wait) {
        auto [all, stable_rate, canary_rate] = load_at(++second);
        auto share = draw(all, percent / 100.0);
        canary += {share, draw(share, canary_rate)};
        stable += {all - share, draw(all - share, stable_rate)};
        watch.take_traffic(record, canary, stable, second * 1000);
        what = judge_canary({}, record, watch.seen, second * 1000).what;
      }
      if (what == canary_verdict::action::roll_back)
        return second;
    }
    return 0;
  }

  /// Of 1,000 rollouts, those that are rolled back up to that second.
  int count_rollbacks(const load_by_second& load_at,
                      timestamp within = INT64_MAX) {
    int count = 0;
    for (int i = 0; i < 1000; ++i)
      if (auto second = roll_out(load_at); second > 0 && second <= within)
        ++count;
    std::cout << count << " of 1000 rolled back\n";
    return count;
  }

  static load_by_second steady(load constant) {
    return [constant](timestamp) {
      return constant;
    };
  }

private:
  uint64_t draw(uint64_t tries, double chance) {
    return std::binomial_distribution<uint64_t>{tries, chance}(random_);
  }

  std::mt19937_64 random_{1};
};

TEST_F(CanaryJudgeTest, BackgroundErrorsRollBackUnderOnePercentOfGoodVersions) {
  for (auto requests : {20U, 200U, 5'000U})
    EXPECT_LT(count_rollbacks(steady({requests, 0.005, 0.005})), 10)
      << requests;
}

TEST_F(CanaryJudgeTest, WithdrawsABadVersionWithinTenSeconds) {
  EXPECT_EQ(count_rollbacks(steady({200, 0.005, 0.3}), 10), 1000);
}

TEST_F(CanaryJudgeTest, NoticesAFewPointsOfErrors) {
  EXPECT_EQ(count_rollbacks(steady({200, 0.005, 0.03})), 1000);
}

TEST_F(CanaryJudgeTest, DoesNotBlameTheCanaryForAnOutageOfBoth) {
  EXPECT_LT(count_rollbacks([](timestamp second) {
              auto rate = second > 50 && second < 80 ? 0.6 : 0.005;
              return load{200, rate, rate};
            }),
            10);
}

TEST_F(CanaryJudgeTest, ComparesOnlyRequestsOfTheSameTime) {
  auto tally = tally_interval({}, {100'000, 0}, {});
  tally += tally_interval({50, 50}, {950, 950}, {});
  EXPECT_FALSE(tally.proves_excess(0.01));
  EXPECT_EQ(tally.text(),
            "50 of 50 requests failed; the old version failed 950 of 100,950");
}

TEST_F(CanaryJudgeTest, OneFailedRequestProvesNothing) {
  EXPECT_FALSE(tally_interval({1, 1}, {1'000'000, 0}, {}).proves_excess(0.01));
}

} // namespace
} // namespace agora::service
