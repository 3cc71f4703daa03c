// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/schedule/schedule.hpp"
#include "runtime/base/words.hpp"
#include "runtime/calendar/utc_time.hpp"

#include <gmock/gmock.h>

namespace agora::jobs {

namespace {

timestamp midnight_of(const std::string& date) {
  return parse_utc(date + "T00:00:00Z")->count();
}

/// The next three times on the zone's clocks, or the error.
std::string three_times(const std::string& text,
                        const std::string& date = "2027-01-01",
                        const std::string& zone_name = "",
                        cron_dialect dialect = cron_dialect::vixie,
                        const std::string& format = "%m-%d %R%z") {
  const auto zone = *time_zone::find(zone_name);
  std::optional at = midnight_of(date) - 1;
  const auto times = text.starts_with('R')
                       ? schedule::parse_repeat(text, zone, *at)
                       : schedule::parse_cron(text, dialect, zone);
  if (!times)
    return text_of(times.error());
  std::vector<std::string> shown;
  while (shown.size() < 3 && (at = times->next_after(*at)))
    shown.push_back(zone.format(format, std::chrono::milliseconds{*at}));
  return join_words(shown, ", ");
}

std::string three_days(const std::string& text,
                       cron_dialect dialect = cron_dialect::vixie) {
  return three_times(text, "2027-01-01", "", dialect, "%F");
}

// hashicorp/nomad#5410 and #7289: endless launches, and none at all.
TEST(Cron, FixedTimeInAGapRunsOnceAtItsEnd) {
  EXPECT_EQ(three_times("0 2 * * *", "2019-03-09", "America/New_York"),
            "03-09 02:00-0500, 03-10 03:00-0400, 03-11 02:00-0400");
  EXPECT_EQ(three_times("0,30 2,3 * * *", "2020-03-08", "America/Los_Angeles"),
            "03-08 03:00-0700, 03-08 03:30-0700, 03-09 02:00-0700");
}

// jmrozanec/cron-utils#332 and PrefectHQ/prefect#5957: endless loops.
TEST(Cron, PassesAGapAtMidnight) {
  EXPECT_EQ(three_times("0 6 * * *", "2018-08-11", "America/Santiago"),
            "08-11 06:00-0400, 08-12 06:00-0300, 08-13 06:00-0300");
  EXPECT_EQ(three_times("0 0 * * 0", "2022-09-01", "America/Santiago"),
            "09-04 00:00-0400, 09-11 01:00-0300, 09-18 00:00-0300");
  EXPECT_EQ(three_times("@daily", "2018-11-03", "America/Sao_Paulo"),
            "11-03 00:00-0300, 11-04 01:00-0200, 11-05 00:00-0200");
}

// hashicorp/nomad#7894: two runs.
TEST(Cron, FixedTimeInARepeatedHourRunsOnce) {
  EXPECT_EQ(three_times("30 2 * * *", "2024-10-26", "Europe/Berlin"),
            "10-26 02:30+0200, 10-27 02:30+0200, 10-28 02:30+0100");
}

TEST(Cron, WildcardFollowsTheClock) {
  EXPECT_EQ(three_times("30 * * * *", "2024-10-27", "Europe/Berlin"),
            "10-27 02:30+0200, 10-27 02:30+0100, 10-27 03:30+0100");
  EXPECT_EQ(three_times("30 * * * *", "2024-03-31", "Europe/Berlin"),
            "03-31 01:30+0100, 03-31 03:30+0200, 03-31 04:30+0200");
}

// dragonmantank/cron-expression#35 and pallets-eco/croniter#41.
TEST(Cron, JoinsTheDayFieldsAsItsDialectDoes) {
  EXPECT_EQ(three_days("0 0 13 * 5"), "2027-01-01, 2027-01-08, 2027-01-13");
  EXPECT_EQ(three_days("0 0 */2 * 5"), "2027-01-01, 2027-01-15, 2027-01-29");
  EXPECT_EQ(three_days("0 0 13 * 5", cron_dialect::metronome),
            "2027-08-13, 2028-10-13, 2029-04-13");
}

// kubernetes/kubernetes#42649: it gave up after 100 missed times.
TEST(Cron, AccountsForAYearOfMissedTimes) {
  const auto times = schedule::parse_cron("* * * * *", cron_dialect::vixie,
                                          *time_zone::find("Europe/Berlin"));
  const auto down = midnight_of("2027-01-01");
  const auto up = midnight_of("2028-01-01");
  EXPECT_EQ(times->count_in(down, up + 59'999), 525'600);
  EXPECT_EQ(times->last_in(down, up + 59'999), up);
  EXPECT_TRUE(times->contains(up));
  EXPECT_FALSE(times->contains(up + 1));
}

TEST(Cron, ReadsNamesAndRelativeDays) {
  EXPECT_EQ(three_days(" 0\t00 ? JAN Saturday-sun\n"),
            "2027-01-02, 2027-01-03, 2027-01-09");
  EXPECT_EQ(three_days("0 0 L-1 * *"), "2027-01-30, 2027-02-27, 2027-03-30");
  EXPECT_EQ(three_days("0 0 LW * *"), "2027-01-29, 2027-02-26, 2027-03-31");
  EXPECT_EQ(three_days("0 0 1W,15W 5,8 *"),
            "2027-05-03, 2027-05-14, 2027-08-02");
  EXPECT_EQ(three_days("0 0 * * 7L"), "2027-01-31, 2027-02-28, 2027-03-28");
  EXPECT_EQ(three_days("0 0 * * fri#5"), "2027-01-29, 2027-04-30, 2027-07-30");
  EXPECT_EQ(three_days("0 0 1 12-1 * 2030", cron_dialect::metronome),
            "2030-01-01, 2030-12-01");
}

TEST(Repeat, DaysFollowTheClockAndHoursDoNot) {
  EXPECT_EQ(
    three_times("R/2001-01-01T02:30/P1D", "2024-03-30", "Europe/Berlin"),
    "03-30 02:30+0100, 03-31 03:00+0200, 04-01 02:30+0200");
  EXPECT_EQ(three_times("R/2001-01-01T01:30:00.000Z/PT24H", "2024-03-30",
                        "Europe/Berlin"),
            "03-30 02:30+0100, 03-31 03:30+0200, 04-01 03:30+0200");
}

TEST(Repeat, ShortMonthDoesNotShiftLaterOnes) {
  EXPECT_EQ(three_days("R/20200131/P1M"), "2027-01-31, 2027-02-28, 2027-03-31");
  EXPECT_EQ(three_days("R/2027-03-01T00:00+01:00/P1M"),
            "2027-02-28, 2027-03-31, 2027-04-30");
}

TEST(Repeat, CountIncludesTheStart) {
  EXPECT_EQ(three_days("R2//P1W"), "2027-01-01, 2027-01-08");
  EXPECT_EQ(three_days("R2/2026-12-30T23:00-0200/P1D"), "2027-01-01");
  EXPECT_EQ(three_days("R0//P1D"), "");
}

TEST(Schedule, RefusalNamesTheMistake) {
  const std::pair<std::string, std::string> mistakes[]
    = {{"0 0 30 2 *", "never comes"},
       {"0 0 31 4,6 *", "never comes"},
       {"60 * * * *", "the minute"},
       {"0 24 * * *", "0-23"},
       {"0 0 0 * *", "the day of month"},
       {"0 0 * ju *", "the month"},
       {"0 0 * * 5#6", "the day of week"},
       {"*/0 * * * *", "step"},
       {"1,,2 * * * *", "comma"},
       {"0 22-2 * * *", "backwards"},
       {"0 0 12 * * *", "has 6"},
       {"", "has 0"},
       {"@reboot", "@daily"},
       {"R//PT0S", "at least"},
       {"R//P1H", "the period"},
       {"R//PT0.5S", "the period"},
       {"R//P9999999999Y", "at most"},
       {"R/2027-02-30/P1D", "the start"},
       {"R/2027-02-01T10:60Z/P1D", "the start"},
       {"Rx//P1D", "COUNT"}};
  for (const auto& [text, reason] : mistakes)
    EXPECT_THAT(three_times(text), ::testing::HasSubstr(reason)) << text;
}

TEST(TimeZone, TakesOnlyNamesOfTheDatabase) {
  for (const auto* name :
       {"Mars/Olympus", "Europe", "localtime", "right/UTC", "Europe/../UTC",
        "Europe//Berlin", "/usr/share/zoneinfo/UTC"})
    EXPECT_FALSE(time_zone::find(name)) << name;
}

} // namespace

} // namespace agora::jobs
