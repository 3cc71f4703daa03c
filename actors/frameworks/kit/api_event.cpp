// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/api_event.hpp"

#include "runtime/calendar/utc_time.hpp"

namespace agora::kit {

std::string format_time(timestamp time) {
  return format_utc("%Y-%m-%dT%H:%M:%E3SZ", std::chrono::milliseconds{time});
}

api_event make_event(const std::string& type, json_object fields,
                     timestamp now) {
  fields.emplace_back("eventType", type);
  fields.emplace_back("timestamp", format_time(now));
  return {type, to_json(std::move(fields))};
}

} // namespace agora::kit
