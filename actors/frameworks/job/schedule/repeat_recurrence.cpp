// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/schedule/recurrence.hpp"

#include <algorithm>
#include <limits>

namespace agora::jobs {

namespace {

using namespace std::chrono;

/// Computes each time from the start and not from the time before it, so that
/// a short month or a clock change does not shift the later ones.
class repeat_recurrence final : public recurrence {
public:
  repeat_recurrence(const iso_repeat& repeat, time_zone zone,
                    instant default_start)
    : count_(repeat.count.value_or(std::numeric_limits<int64_t>::max())),
      period_(repeat.period),
      zone_(zone),
      own_offset_(zone.is_utc() ? repeat.offset.value_or(0s) : 0s) {
    if (repeat.start && !repeat.offset) {
      reading_ = *repeat.start;
      start_ = zone.reaches(reading_);
      return;
    }
    start_ = repeat.start
               ? instant{repeat.start->time_since_epoch()} - *repeat.offset
               : default_start;
    reading_ = local_seconds{start_.time_since_epoch()}
               + zone.span_at(start_).offset + own_offset_;
  }

  std::optional<instant> first(instant begin, instant end) const override {
    const auto index = count_before(begin);
    if (index == count_ || at(index) >= end)
      return std::nullopt;
    return at(index);
  }

  int64_t count(instant begin, instant end) const override {
    return count_before(end) - count_before(begin);
  }

private:
  instant at(int64_t index) const {
    if (index == 0 || period_.nominal() == period_.time)
      return start_ + index * period_.time;
    const auto midnight = floor<days>(reading_);
    auto date = year_month_day{midnight} + index * period_.months;
    if (!date.ok())
      date = date.year() / date.month() / last;
    return zone_.reaches(local_days{date} + index * period_.days
                         + (reading_ - midnight))
           - own_offset_ + index * period_.time;
  }

  int64_t count_before(instant time) const {
    // The estimate is at most two steps off.
    auto index
      = std::clamp<int64_t>((time - start_) / period_.nominal(), 0, count_);
    while (index > 0 && at(index - 1) >= time)
      --index;
    while (index < count_ && at(index) < time)
      ++index;
    return index;
  }

  int64_t count_;
  iso_period period_;
  time_zone zone_;
  /// Without a zone, the start's offset decides where a month ends.
  seconds own_offset_;
  instant start_;
  local_seconds reading_;
};

} // namespace

std::shared_ptr<const recurrence>
make_recurrence(const iso_repeat& repeat, time_zone zone,
                recurrence::instant default_start) {
  return std::make_shared<repeat_recurrence>(repeat, zone, default_start);
}

} // namespace agora::jobs
