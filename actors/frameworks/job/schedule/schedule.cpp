// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/schedule/schedule.hpp"

#include "actors/frameworks/job/schedule/recurrence.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

recurrence::instant second_after(timestamp time) {
  const std::chrono::seconds next{time < 0 ? 0 : time / 1000 + 1};
  return std::min(recurrence::instant{next}, schedule_horizon);
}

std::optional<timestamp> in_millis(std::optional<recurrence::instant> time) {
  if (!time)
    return std::nullopt;
  return time->time_since_epoch().count() * 1000;
}

} // namespace

result<schedule> schedule::parse_cron(std::string_view text,
                                      cron_dialect dialect, time_zone zone) {
  const auto fields = parse_cron_fields(text, dialect);
  if (!fields)
    return fields.error();
  schedule parsed;
  parsed.rule_ = make_recurrence(*fields, zone);
  if (!parsed.next_after(-1))
    return fail(errc::invalid_argument,
                "the date of " + quoted_excerpt(text) + " never comes");
  return parsed;
}

result<schedule> schedule::parse_repeat(std::string_view text, time_zone zone,
                                        timestamp since) {
  const auto repeat = parse_iso_repeat(text);
  if (!repeat)
    return repeat.error();
  schedule parsed;
  parsed.rule_ = make_recurrence(*repeat, zone, second_after(since));
  return parsed;
}

std::optional<timestamp> schedule::next_after(timestamp time) const {
  if (!rule_)
    return std::nullopt;
  return in_millis(rule_->first(second_after(time), schedule_horizon));
}

std::optional<timestamp> schedule::last_in(timestamp after,
                                           timestamp until) const {
  std::optional<recurrence::instant> last;
  auto begin = second_after(after);
  auto end = second_after(until);
  while (rule_ && begin < end) {
    const auto middle = begin + (end - begin) / 2;
    if (const auto found = rule_->first(middle, end)) {
      last = found;
      begin = *found + std::chrono::seconds{1};
    } else {
      end = middle;
    }
  }
  return in_millis(last);
}

int64_t schedule::count_in(timestamp after, timestamp until) const {
  if (!rule_ || until <= after)
    return 0;
  return rule_->count(second_after(after), second_after(until));
}

bool schedule::contains(timestamp time) const {
  return time >= 0 && count_in(time - 1, time) > 0;
}

} // namespace agora::jobs
