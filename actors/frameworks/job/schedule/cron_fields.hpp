// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/schedule/schedule.hpp"

#include <bitset>

namespace agora::jobs {

/// The clock readings that a cron expression selects. It knows no time zone.
struct cron_fields {
  std::bitset<60> minutes;
  std::bitset<24> hours;
  /// Bit 0 is the first of the month.
  std::bitset<31> days;
  /// `L` is bit 0, and `L-2` is bit 2.
  std::bitset<31> days_before_last;
  /// `1W` is bit 0, and `LW` is bit 31.
  std::bitset<32> nearest_workdays;
  std::bitset<12> months;
  /// Seven bits, from Sunday, for each of a month's five weeks. Seven more
  /// stand for its last seven days.
  std::bitset<42> weekdays;
  std::bitset<last_schedule_year - first_schedule_year + 1> years;
  /// Whether it is enough that one of the two day fields matches.
  bool either_day = false;
  /// Neither the minute nor the hour begins with `*`.
  bool fixed_time = false;

  bool selects(std::chrono::local_days day) const;
};

result<cron_fields> parse_cron_fields(std::string_view text,
                                      cron_dialect dialect);

} // namespace agora::jobs
