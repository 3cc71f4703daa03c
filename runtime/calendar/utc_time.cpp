// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/calendar/utc_time.hpp"

#include <cctz/time_zone.h>

namespace agora {

using std::chrono::milliseconds;

std::string format_utc(const std::string& format, milliseconds since_epoch) {
  return cctz::format(format, cctz::time_point<milliseconds>{since_epoch},
                      cctz::utc_time_zone());
}

std::optional<milliseconds> parse_utc(const std::string& text) {
  cctz::time_point<milliseconds> time;
  // A year of four digits cannot overflow the milliseconds.
  for (const auto* format :
       {"%E4Y-%m-%dT%H:%M:%E*SZ", "%E4Y-%m-%dT%H:%M:%E*S+00:00"})
    if (cctz::parse(format, text, cctz::utc_time_zone(), &time))
      return time.time_since_epoch();
  return std::nullopt;
}

} // namespace agora
