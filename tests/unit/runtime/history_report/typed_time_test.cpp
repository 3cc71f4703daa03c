// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/calendar/utc_time.hpp"
#include "runtime/history_report/typed_time.hpp"

#include <gmock/gmock.h>

namespace agora::history {

namespace {

using testing::HasSubstr;

/// The time in UTC, or the error. It is 00:30 in Berlin, after a day of 23
/// hours.
std::string typed(const std::string& text,
                  const std::string& zone = "Europe/Berlin") {
  const std::chrono::nanoseconds now
    = parse_utc("2027-03-28T22:30:00Z").value_or(std::chrono::milliseconds{});
  auto time = parse_typed_time(text, *time_zone::find(zone), now.count());
  return time ? format_utc("%m-%d %H:%M:%E*S",
                           std::chrono::milliseconds{*time / 1'000'000})
              : text_of(time.error());
}

TEST(TypedTime, ReadsAges) {
  EXPECT_EQ(typed("now"), "03-28 22:30:00");
  for (const auto* text : {"90m", "1.5h", "1h30m ago", " 90 mins ago "})
    EXPECT_EQ(typed(text), "03-28 21:00:00") << text;
}

TEST(TypedTime, CountsDaysByTheZonesCalendar) {
  EXPECT_EQ(typed("today"), "03-28 22:00:00");
  EXPECT_EQ(typed("0:10"), "03-28 22:10:00");
  EXPECT_EQ(typed("yesterday"), "03-27 23:00:00");
  EXPECT_EQ(typed("Yesterday 03:00"), "03-28 01:00:00");
  EXPECT_EQ(typed("2026-09-06", "America/Santiago"), "09-06 04:00:00");
}

TEST(TypedTime, PrefersAnOffsetToTheZone) {
  for (const auto* text :
       {"2027-01-05 03:10", "2027-01-05T02:10:00Z", "2027-01-05 02:10 UTC",
        "2027-01-05T07:40:00+05:30", "2027-01-04 21:10 -0500"})
    EXPECT_EQ(typed(text), "01-05 02:10:00") << text;
  EXPECT_EQ(typed("2027-01-05T02:10:00.25Z"), "01-05 02:10:00.25");
}

TEST(TypedTime, RefusesToGuess) {
  EXPECT_THAT(typed("2026-10-25 02:30"), HasSubstr("add +02:00 or +01:00"));
  EXPECT_EQ(typed("2026-10-25 02:30 +01:00"), "10-25 01:30:00");
  EXPECT_THAT(typed("yesterday 02:30"), HasSubstr("does not exist"));
  EXPECT_THAT(typed("23:00"), HasSubstr("ambiguous"));
  EXPECT_THAT(typed("01/05/2027"), HasSubstr("ambiguous"));
}

TEST(TypedTime, RefusesWhatIsNoTime) {
  for (const auto* text :
       {"", "ago", "12", "-2h", "1M", "2027-02-30", "today 25:00",
        "today 3:00 pm", "today 0:10+", "9999-01-01", "99999999999d",
        "2027-01-05T03:10:00.5 0100"})
    EXPECT_THAT(typed(text), HasSubstr("' is not ")) << text;
}

} // namespace

} // namespace agora::history
