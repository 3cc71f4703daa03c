// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <chrono>
#include <string>

namespace cctz {
class time_zone;
} // namespace cctz

namespace agora {

/// A stretch of time in which a zone's clocks are not changed.
struct zone_span {
  std::chrono::sys_seconds begin;
  std::chrono::sys_seconds end;
  /// The local time minus UTC.
  std::chrono::seconds offset;
  /// The offset just before `begin`.
  std::chrono::seconds previous_offset;
};

/// A zone of the IANA database; UTC by default. It is one pointer: the rules
/// are read once and shared by the whole process. Thread-safe.
class time_zone {
public:
  /// @param name Such as "Europe/Berlin". "" and "UTC" need no database.
  /// @returns errc::not_found if this machine does not know the zone.
  static result<time_zone> find(const std::string& name);

  bool is_utc() const {
    return rules_ == nullptr;
  }

  zone_span span_at(std::chrono::sys_seconds time) const;

  /// The first instant at which the clocks show `reading` or have jumped over
  /// it.
  std::chrono::sys_seconds reaches(std::chrono::local_seconds reading) const;

  /// As format_utc(), in this zone. "%Ez" gives the offset.
  std::string format(const std::string& format,
                     std::chrono::milliseconds since_epoch) const;

private:
  cctz::time_zone rules() const;

  const cctz::time_zone* rules_ = nullptr;
};

} // namespace agora
