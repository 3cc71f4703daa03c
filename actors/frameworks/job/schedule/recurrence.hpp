// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/schedule/cron_fields.hpp"
#include "actors/frameworks/job/schedule/iso8601.hpp"

namespace agora::jobs {

/// Every search for a planned time ends here.
constexpr std::chrono::sys_seconds schedule_horizon
  = std::chrono::sys_days{std::chrono::year{last_schedule_year + 1} / 1 / 1};

/// The rule behind a schedule. Callers pass times from 1970 to the horizon.
class recurrence {
public:
  using instant = std::chrono::sys_seconds;

  virtual ~recurrence() = default;

  /// The first planned time in [begin, end).
  virtual std::optional<instant> first(instant begin, instant end) const = 0;

  /// The number of planned times in [begin, end).
  virtual int64_t count(instant begin, instant end) const = 0;
};

std::shared_ptr<const recurrence> make_recurrence(const cron_fields& fields,
                                                  time_zone zone);

/// @param default_start For a repeat without a start.
std::shared_ptr<const recurrence>
make_recurrence(const iso_repeat& repeat, time_zone zone,
                recurrence::instant default_start);

} // namespace agora::jobs
