// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/schedule/schedule.hpp"
#include "runtime/calendar/utc_time.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora::jobs {

namespace {

constexpr timestamp one_minute = 60'000;
constexpr timestamp one_day = 1440 * one_minute;

/// The text of a field, and its meaning, which no parser has computed.
struct known_field {
  std::string text;
  unsigned first;
  unsigned last;
  unsigned step;

  bool has(int64_t value) const {
    return value >= first && value <= last && (value - first) % step == 0;
  }

  bool starred() const {
    return text[0] == '*';
  }
};

known_field random_field(std::mt19937& dice, unsigned min, unsigned max) {
  const unsigned step = 1 + dice() % 3 * (dice() % (max / 3));
  const auto suffix = "/" + std::to_string(step);
  if (dice() % 3 == 0)
    return {"*" + suffix, min, max, step};
  // Clocks change at low hours and minutes.
  const unsigned first = min + dice() % 4;
  const unsigned last = dice() % 2 == 0 ? max : first + dice() % 3;
  return {std::to_string(first) + "-" + std::to_string(last) + suffix, first,
          last, step};
}

/// A cron daemon that looks at the clock each minute, as cron(8) describes.
struct slow_cron {
  known_field minute, hour, day, weekday;

  bool matches(timestamp reading) const {
    const std::chrono::sys_days date{std::chrono::days{reading / one_day}};
    if (!minute.has(reading / one_minute % 60)
        || !hour.has(reading / one_minute / 60 % 24))
      return false;
    const bool by_date
      = day.has(unsigned{std::chrono::year_month_day{date}.day()});
    const bool by_weekday
      = weekday.has(std::chrono::weekday{date}.c_encoding());
    return day.starred() || weekday.starred() ? by_date && by_weekday
                                              : by_date || by_weekday;
  }

  /// @param clock The readings of each minute from `start` on.
  std::vector<timestamp> run(timestamp start,
                             const std::vector<timestamp>& clock) const {
    std::vector<timestamp> times;
    auto handled = clock[0];
    for (int i = 1; i < std::ssize(clock); ++i) {
      if (minute.starred() || hour.starred())
        handled = clock[i] - one_minute;
      bool due = false;
      while (handled < clock[i])
        due |= matches(handled += one_minute);
      if (due)
        times.push_back(start + i * one_minute);
    }
    return times;
  }
};

void compare_with_slow_cron(time_zone zone, timestamp start,
                            std::mt19937& dice) {
  std::vector<timestamp> clock;
  for (auto at = start; at <= start + 3 * one_day; at += one_minute)
    clock.push_back(
      parse_utc(zone.format("%FT%TZ", std::chrono::milliseconds{at}))->count());
  ASSERT_NE(clock.back() - clock.front(), 3 * one_day) << "no clock change";
  for (int round = 0; round < 50; ++round) {
    const slow_cron slow{random_field(dice, 0, 59), random_field(dice, 0, 23),
                         random_field(dice, 1, 31), random_field(dice, 0, 6)};
    const auto text = slow.minute.text + " " + slow.hour.text + " "
                      + slow.day.text + " * " + slow.weekday.text;
    SCOPED_TRACE(text);
    const auto fast = schedule::parse_cron(text, cron_dialect::vixie, zone);
    ASSERT_TRUE(fast);
    const auto expected = slow.run(start, clock);
    auto last = start;
    for (const auto time : expected) {
      ASSERT_EQ(fast->next_after(last), time);
      ASSERT_EQ(fast->next_after(time - 1), time);
      last = time;
    }
    ASSERT_GT(fast->next_after(last), start + 3 * one_day);
    for (int window = 0; window < 10; ++window) {
      std::uniform_int_distribution<timestamp> any{start, start + 3 * one_day};
      const auto [after, until] = std::minmax({any(dice), any(dice)});
      const auto begin = std::ranges::upper_bound(expected, after);
      const auto end = std::ranges::upper_bound(expected, until);
      ASSERT_EQ(fast->count_in(after, until), end - begin);
      ASSERT_EQ(fast->last_in(after, until).value_or(0),
                begin == end ? 0 : end[-1]);
    }
  }
}

TEST(ScheduleReference, AgreesMinuteByMinuteAroundClockChanges) {
  const std::pair<std::string, std::string> changes[]
    = {{"Europe/Berlin", "2024-03-31"},
       {"Europe/Berlin", "2024-10-27"},
       {"America/Sao_Paulo", "2017-10-15"},
       {"America/Sao_Paulo", "2018-02-18"},
       {"Australia/Lord_Howe", "2024-04-06"},
       {"Australia/Lord_Howe", "2024-10-05"},
       {"America/St_Johns", "2010-03-14"},
       {"America/St_Johns", "2010-11-07"},
       {"Antarctica/Troll", "2024-10-27"},
       {"Pacific/Apia", "2011-12-30"}};
  const auto seed = ::testing::UnitTest::GetInstance()->random_seed();
  std::mt19937 dice(seed);
  for (const auto& [zone, date] : changes) {
    SCOPED_TRACE(::testing::Message{} << zone << " " << date << ", seed "
                                      << seed);
    compare_with_slow_cron(*time_zone::find(zone),
                           parse_utc(date + "T00:00:00Z")->count() - one_day,
                           dice);
  }
}

} // namespace

} // namespace agora::jobs
