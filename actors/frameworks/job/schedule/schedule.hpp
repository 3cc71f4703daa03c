// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/calendar/time_zone.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

namespace agora::jobs {

/// Milliseconds since the Unix epoch.
using timestamp = int64_t;

constexpr int first_schedule_year = 1970;
constexpr int last_schedule_year = 2199;

enum class cron_dialect : uint8_t {
  /// Five fields, or a macro such as `@daily`. A day matches if either day
  /// field does, unless one of them begins with `*`.
  vixie,
  /// Five fields and an optional year. Both day fields must match.
  metronome,
};

class recurrence;

/// The planned times of a job: whole seconds in the years 1970 to 2199.
/// Immutable, and cheap to copy. A default-constructed one has no times.
///
/// When the clocks change, a fixed time of day is planned once: at the end of
/// a gap, and in the first pass of a repeated hour. A cron expression whose
/// minute or hour begins with `*` follows the clock.
class schedule {
public:
  /// The error names the wrong field. A date that never comes is refused.
  static result<schedule> parse_cron(std::string_view text,
                                     cron_dialect dialect, time_zone zone);

  /// Reads ISO 8601's `R[count]/[start]/period`. Days, months and years of the
  /// period, and a start without an offset, follow the clocks of `zone`.
  /// @param since An empty start means the first whole second after it. Pass
  ///              the same value each time, or the planned times move.
  static result<schedule> parse_repeat(std::string_view text, time_zone zone,
                                       timestamp since);

  /// The first planned time that is strictly later than `time`.
  std::optional<timestamp> next_after(timestamp time) const;

  /// The last planned time in (after, until].
  std::optional<timestamp> last_in(timestamp after, timestamp until) const;

  /// The number of planned times in (after, until]. Its cost grows with the
  /// days between the two, and not with the result.
  int64_t count_in(timestamp after, timestamp until) const;

  bool contains(timestamp time) const;

private:
  std::shared_ptr<const recurrence> rule_;
};

} // namespace agora::jobs
