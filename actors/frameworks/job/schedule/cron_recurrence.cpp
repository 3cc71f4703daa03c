// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/schedule/recurrence.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

using namespace std::chrono;

/// Searches one zone_span at a time. Within a span, clock readings and
/// instants differ by a constant, so a search can only move forward.
class cron_recurrence final : public recurrence {
public:
  cron_recurrence(const cron_fields& fields, time_zone zone)
    : fields_(fields), zone_(zone) {
  }

  std::optional<instant> first(instant begin, instant end) const override {
    while (begin < end) {
      const auto span = zone_.span_at(begin);
      auto from = reading(begin, span.offset);
      if (fields_.fixed_time) {
        // Going on from the last reading before the change covers a gap, and
        // leaves out the second pass of a repeated hour.
        const auto resumed = reading(span.begin, span.previous_offset);
        from = begin == span.begin ? resumed : std::max(from, resumed);
      }
      if (const auto found
          = first_reading(from, reading(std::min(end, span.end), span.offset)))
        return std::max(begin,
                        instant{found->time_since_epoch()} - span.offset);
      begin = span.end;
    }
    return std::nullopt;
  }

  int64_t count(instant begin, instant end) const override {
    int64_t total = 0;
    // A clock change affects nothing after the first time in its span.
    while (const auto found = first(begin, end)) {
      const auto span = zone_.span_at(*found);
      begin = std::min(end, span.end);
      total += 1
               + count_readings(reading(*found + 1s, span.offset),
                                reading(begin, span.offset));
    }
    return total;
  }

private:
  using local_minutes = local_time<minutes>;

  /// The first whole minute on the clock, at or after `time`.
  static local_minutes reading(instant time, seconds offset) {
    return local_minutes{ceil<minutes>(time.time_since_epoch() + offset)};
  }

  std::optional<local_minutes> first_reading(local_minutes from,
                                             local_minutes end) const {
    for (auto day = floor<days>(from); day < end; day += days{1}) {
      if (!fields_.selects(day))
        continue;
      const auto stop = std::min<minutes>(end - day, 24h).count();
      for (auto at = std::max(from - day, 0min).count(); at < stop; ++at) {
        if (!fields_.hours[at / 60])
          at += 59 - at % 60;
        else if (fields_.minutes[at % 60])
          return day + minutes{at};
      }
    }
    return std::nullopt;
  }

  int64_t count_readings(local_minutes from, local_minutes end) const {
    size_t total = 0;
    for (auto day = floor<days>(from); day < end; day += days{1})
      if (fields_.selects(day))
        total += times_before(end - day) - times_before(from - day);
    return static_cast<int64_t>(total);
  }

  /// How many times of a selected day come before `time_of_day`.
  size_t times_before(minutes time_of_day) const {
    const auto at = std::clamp<minutes>(time_of_day, 0h, 24h).count();
    const auto hour = at / 60;
    auto total
      = (fields_.hours << (24 - hour)).count() * fields_.minutes.count();
    if (hour < 24 && fields_.hours[hour])
      total += (fields_.minutes << (60 - at % 60)).count();
    return total;
  }

  cron_fields fields_;
  time_zone zone_;
};

} // namespace

std::shared_ptr<const recurrence> make_recurrence(const cron_fields& fields,
                                                  time_zone zone) {
  return std::make_shared<cron_recurrence>(fields, zone);
}

} // namespace agora::jobs
