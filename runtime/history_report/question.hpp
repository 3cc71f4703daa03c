// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/calendar/time_zone.hpp"

#include "agora/history/queries.pb.h"

#include <map>

namespace agora::history {

/// A user's query, with the zone in which its times are read and shown.
struct question {
  Query query;
  time_zone zone;
  std::string zone_name = "UTC";

  /// RFC 3339, rounded up to milliseconds, so that the state at an event's time
  /// includes the event.
  std::string time_text(int64_t ns) const;
};

/// Flags or URL parameters by name. An empty value counts as absent.
using question_words = std::map<std::string, std::string>;

/// @returns errc::invalid_argument for an unknown name or a bad value.
result<question> read_question(Query::Kind kind, question_words words,
                               int64_t now_ns);

} // namespace agora::history
