// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numbers>
#include <random>
#include <vector>

// Generated memory use, by which the rule of `agora advise` is judged. It is a
// model, and not fitted to any real cluster. Do not adapt it to the rule.
//
// A size is advised from 14 days, and kept for the next 14 without any undoing.
// A day has a kill if its peak exceeds the size. The unused share of a day is
// what its 95th percentile leaves of the size, averaged over all apps and days.

namespace agora::generated {

inline constexpr int seen_days = 14;
inline constexpr int judged_days = 14;
inline constexpr uint64_t apps = 1'000;
/// The first seeds of two sets of apps. Never tune on the second.
inline constexpr uint64_t tuning_seed = 1;
inline constexpr uint64_t held_out_seed = 7'400'001;

/// In MiB.
struct day {
  double mean = 0;
  double p95 = 0;
  double peak = 0;
};

/// The standard's distributions differ between libraries.
struct dice {
  std::mt19937_64 bits;

  double between(double low, double high) {
    return low + (high - low) * static_cast<double>(bits() >> 11) * 0x1p-53;
  }

  bool chance(double of) {
    return between(0, 1) < of;
  }

  double exponential() {
    return -std::log(1 - between(0, 1));
  }

  double normal() {
    auto radius = std::sqrt(2 * exponential());
    return radius * std::cos(between(0, 2 * std::numbers::pi));
  }
};

/// One app: a daily peak that is halved at weekends, noise, a drift, and for
/// some apps spikes of unbounded height or a peak at each start.
inline std::vector<day> use_of(uint64_t seed) {
  constexpr int steps = 288;
  dice roll{std::mt19937_64{seed}};
  auto base = 100 * std::pow(80, roll.between(0, 1));
  auto swing = roll.between(0.05, 0.5);
  auto daily_noise = roll.between(0.01, 0.04);
  auto drift = roll.between(-0.002, 0.004);
  auto spikes_a_day = roll.chance(0.5) ? roll.between(0.05, 1) : 0;
  auto spike_height = roll.between(0.05, 0.2);
  auto start_peak = roll.chance(0.3) ? roll.between(1.1, 1.6) : 0;
  std::vector<day> days;
  for (int date = 0; date < seen_days + judged_days; ++date) {
    auto level = base * (1 + drift * date) * (1 + daily_noise * roll.normal());
    auto height = date % 7 < 5 ? swing : swing / 2;
    std::vector<double> samples;
    double sum = 0;
    for (int step = 0; step < steps; ++step) {
      auto wave = std::pow(std::sin(std::numbers::pi * step / steps), 2);
      auto used = level * (1 + height * wave + 0.01 * roll.normal());
      if (roll.chance(spikes_a_day / steps))
        used *= 1 + spike_height * roll.exponential();
      if (roll.chance(0.2 / steps))
        used = std::max(used, level * start_peak);
      samples.push_back(used);
      sum += used;
    }
    std::ranges::sort(samples);
    days.push_back({sum / steps, samples[steps * 95 / 100], samples.back()});
  }
  return days;
}

} // namespace agora::generated
