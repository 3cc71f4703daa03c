// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/chronos/chronos_schedule.hpp"

#include "actors/frameworks/job/schedule/iso8601.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

constexpr double default_epsilon_seconds = 60;
/// The largest that parse_iso_repeat reads.
constexpr int64_t repeat_count_limit = 9'999'999'999;

/// The offset in the start of a valid repeat, as it is written; or "".
std::string start_offset_of(const std::string& repeat) {
  const auto head = repeat.substr(0, repeat.rfind('/'));
  const auto at
    = std::min(head.find_first_of("Z+"), head.find('-', head.find('T')));
  return at == std::string::npos ? "" : head.substr(at);
}

Schedule with_repeat_count(Schedule defined, std::optional<int64_t> count) {
  auto& text = *defined.mutable_repeat();
  text.replace(1, text.find('/') - 1, count ? std::to_string(*count) : "");
  return defined;
}

} // namespace

std::string without_start_offset(std::string repeat) {
  if (parse_iso_repeat(repeat)) {
    const auto length = start_offset_of(repeat).size();
    repeat.erase(repeat.rfind('/') - length, length);
  }
  return repeat;
}

std::string remaining_repeat(const Schedule& defined, timestamp since,
                             timestamp now) {
  const auto& text = defined.repeat();
  const auto repeat = parse_iso_repeat(text);
  const auto zone = time_zone::find(defined.timezone());
  if (!repeat || !zone)
    return text;
  const auto times = *schedule_of(defined, since);
  auto left = repeat->count;
  if (left)
    *left -= times.count_in(-1, now);
  auto shown = defined;
  if (const auto next = times.next_after(now)) {
    const std::string format = "R/%FT%H:%M:%E3S";
    const std::chrono::milliseconds start{*next};
    const auto head
      = zone->is_utc() && repeat->offset
          ? zone->format(format + start_offset_of(text),
                         start + *repeat->offset)
          : zone->format(format + (zone->is_utc() ? "Z" : "%Ez"), start);
    shown.set_repeat(head + text.substr(text.rfind('/')));
  }
  return with_repeat_count(shown, left).repeat();
}

bool restart_repeat(Schedule& defined, timestamp now, bool is_version_3) {
  const auto repeat = *parse_iso_repeat(defined.repeat());
  if (!repeat.start)
    defined.set_repeat(remaining_repeat(defined, now, now));
  const auto last = schedule_of(defined, now)->last_in(-1, now);
  if (!last)
    return false;
  if (!is_version_3) {
    const auto epsilon = defined.starting_deadline_seconds();
    return static_cast<double>(now - *last) / 1000
           <= (epsilon > 0 ? epsilon : default_epsilon_seconds);
  }
  if (repeat.count) {
    const auto passed
      = schedule_of(with_repeat_count(defined, {}), now)->count_in(-1, now);
    defined = with_repeat_count(
      defined, std::min(passed + *repeat.count - 1, repeat_count_limit));
  }
  return true;
}

} // namespace agora::jobs
