// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/testing/random_source.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <functional>
#include <map>

namespace agora::jobs::simulated {

// Times and durations are in milliseconds.
inline constexpr int64_t second = 1'000;
inline constexpr int64_t minute = 60 * second;
inline constexpr int64_t hour = 60 * minute;
inline constexpr int64_t day = 24 * hour;
/// The year 2027, since the Unix epoch.
inline constexpr int64_t year_begin = 1'798'761'600 * second;
inline constexpr int64_t year_end = year_begin + 365 * day;

/// The virtual time of one seed, and its findings.
class timeline {
public:
  timeline(uint64_t seed, bool is_verbose)
    : random(seed), is_verbose_(is_verbose) {
    // nop
  }

  int64_t now() const {
    return now_;
  }

  /// What the scheduler's wall clock shows.
  int64_t wall() const {
    return now_ + clock_error_;
  }

  int64_t highest_wall() const {
    return std::max(highest_wall_, wall());
  }

  void set_clock_error(int64_t error) {
    note("clock-steps", std::to_string(error));
    highest_wall_ = highest_wall();
    clock_error_ = error;
  }

  /// Runs may be delayed by a fault of this duration, and a minute longer.
  void disturb(int64_t duration) {
    disturbed_until = std::max(disturbed_until, now_ + duration + minute);
  }

  /// Actions of the same time keep their order.
  void after(int64_t delay, std::function<void()> action) {
    agenda_.emplace(now_ + delay, std::move(action));
  }

  /// It stops at the first violation.
  void run_until(int64_t end) {
    while (violation_.empty() && !agenda_.empty()
           && agenda_.begin()->first <= end) {
      auto next = agenda_.extract(agenda_.begin());
      now_ = next.key();
      next.mapped()();
    }
    now_ = end;
  }

  /// From a thousandth of `longest` on, each order of magnitude is as likely.
  int64_t random_duration(int64_t longest) {
    auto scale = longest >> random.below(10);
    return random.between(scale / 2, scale);
  }

  /// Counts an event by its kind, and prints it with --verbose.
  void note(const std::string& kind, const std::string& detail = {}) {
    ++counts[kind];
    if (is_verbose_)
      fmt::print("{} {} {}\n", now_, kind, detail);
  }

  void require(bool holds, const std::string& subject, const char* otherwise) {
    if (!holds && violation_.empty())
      violation_ = fmt::format("{} {} (at {})", subject, otherwise, now_);
  }

  bool is_verbose() const {
    return is_verbose_;
  }

  const std::string& violation() const {
    return violation_;
  }

  simulation::random_source random;
  int64_t disturbed_until = 0;
  int64_t clock_wrong_until = 0;
  std::map<std::string, uint64_t> counts;

private:
  bool is_verbose_;
  int64_t now_ = year_begin;
  int64_t clock_error_ = 0;
  int64_t highest_wall_ = 0;
  std::multimap<int64_t, std::function<void()>> agenda_;
  std::string violation_;
};

} // namespace agora::jobs::simulated
