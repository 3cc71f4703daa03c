// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/schedule/cron_fields.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <charconv>
#include <span>

namespace agora::jobs {

namespace {

constexpr size_t cron_bytes_limit = 1024;
constexpr size_t last_workday_bit = 31;
constexpr size_t last_week = 5;

constexpr std::string_view month_names[]
  = {"january", "february", "march",     "april",   "may",      "june",
     "july",    "august",   "september", "october", "november", "december"};
constexpr std::string_view weekday_names[] = {
  "sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
constexpr std::pair<std::string_view, std::string_view> cron_macros[]
  = {{"@yearly", "0 0 1 1 *"},  {"@annually", "0 0 1 1 *"},
     {"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
     {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
     {"@hourly", "0 * * * *"}};

/// The values that one field takes.
struct cron_domain {
  std::string_view name;
  size_t min;
  size_t max;
  std::span<const std::string_view> names = {};

  /// Reads a number, or at least three letters of a name.
  std::optional<size_t> read(std::string_view text) const {
    for (size_t i = 0; i < names.size() && text.size() >= 3; ++i)
      if (names[i].starts_with(text))
        return min + i;
    size_t value = 0;
    const auto* end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, value);
    if (parsed.ec != std::errc{} || parsed.ptr != end || value < min
        || value > max)
      return std::nullopt;
    return value;
  }

  status refuse(std::string_view item, const std::string& why) const {
    return fail(errc::invalid_argument, "the " + std::string{name} + " "
                                          + quoted_excerpt(item) + " " + why);
  }
};

constexpr cron_domain minute_domain{"minute", 0, 59};
constexpr cron_domain hour_domain{"hour", 0, 23};
constexpr cron_domain day_domain{"day of month", 1, 31};
constexpr cron_domain month_domain{"month", 1, 12, month_names};
constexpr cron_domain weekday_domain{"day of week", 0, 7, weekday_names};
constexpr cron_domain year_domain{"year", first_schedule_year,
                                  last_schedule_year};
constexpr cron_domain step_domain{"step", 1, 100'000};
constexpr cron_domain week_domain{"week", 1, 5};
constexpr cron_domain before_last_domain{"offset", 0, 30};

/// Reads `*`, `A` or `A-B`, each with an optional `/STEP`.
template <size_t Size>
status read_cron_range(std::string_view item, const cron_domain& domain,
                       cron_dialect dialect, std::bitset<Size>& into) {
  const auto range = item.substr(0, item.find('/'));
  const bool has_step = range.size() < item.size();
  const auto step
    = step_domain.read(has_step ? item.substr(range.size() + 1) : "1");
  if (!step)
    return domain.refuse(item, "needs a step of 1 or more");
  std::optional<size_t> first = domain.min;
  std::optional<size_t> last = domain.max;
  if (range != "*") {
    const auto dash = range.find('-');
    first = domain.read(range.substr(0, dash));
    if (dash != std::string_view::npos)
      last = domain.read(range.substr(dash + 1));
    else if (!has_step)
      last = first;
  }
  if (!first || !last)
    return domain.refuse(item, "is not within " + std::to_string(domain.min)
                                 + "-" + std::to_string(domain.max));
  if (*last < *first) {
    // Crons disagree on 22-2: some wrap around, and some select nothing.
    const bool to_sunday = &domain == &weekday_domain && *last == 0;
    if (!to_sunday
        && (dialect == cron_dialect::vixie || &domain == &year_domain))
      return domain.refuse(item, "runs backwards; write it as two ranges");
    *last += Size;
  }
  for (auto value = *first; value <= *last; value += *step)
    into.set((value - domain.min) % Size);
  return {};
}

/// Reads `L`, `L-2`, `LW` or `15W`, if `item` is one of these.
bool read_relative_day(std::string_view item, cron_fields& into) {
  std::optional<size_t> value;
  if (item == "l")
    into.days_before_last.set(0);
  else if (item == "lw")
    into.nearest_workdays.set(last_workday_bit);
  else if (item.starts_with("l-")
           && (value = before_last_domain.read(item.substr(2))))
    into.days_before_last.set(*value);
  else if (item.ends_with('w')
           && (value = day_domain.read(item.substr(0, item.size() - 1))))
    into.nearest_workdays.set(*value - 1);
  else
    return false;
  return true;
}

/// Reads `5L` or `5#2`, if `item` is one of these.
bool read_relative_weekday(std::string_view item, cron_fields& into) {
  const auto mark = item.find_first_of("l#");
  if (mark == std::string_view::npos)
    return false;
  const auto day = weekday_domain.read(item.substr(0, mark));
  const auto week = week_domain.read(item.substr(mark + 1));
  if (day && item.substr(mark) == "l")
    into.weekdays.set(last_week * 7 + *day % 7);
  else if (day && week && item[mark] == '#')
    into.weekdays.set((*week - 1) * 7 + *day % 7);
  else
    return false;
  return true;
}

/// The six fields of `text`, in lower case.
result<std::vector<std::string>> split_cron(std::string_view text,
                                            cron_dialect dialect) {
  auto words = split_words(ascii_lower(text), " \t\r\n");
  const bool vixie = dialect == cron_dialect::vixie;
  if (vixie && words.size() == 1 && words[0].starts_with('@')) {
    for (const auto& [macro, meaning] : cron_macros)
      if (words[0] == macro)
        return split_cron(meaning, dialect);
    return fail(errc::invalid_argument,
                quoted_excerpt(words[0])
                  + " is not @hourly, @daily, @weekly, @monthly or @yearly");
  }
  if (words.size() != 5 && (vixie || words.size() != 6))
    return fail(errc::invalid_argument,
                "a cron expression has 5 fields (minute, hour, day of month, "
                "month, day of week), but this one has "
                  + std::to_string(words.size()));
  words.resize(6, "*");
  // Kubernetes and Quartz write `?` for any day.
  for (auto* day : {&words[2], &words[4]})
    if (vixie && *day == "?")
      *day = "*";
  return words;
}

/// Whether `day` is the Monday to Friday of its month that is nearest to a
/// selected date.
bool is_nearest_workday(const cron_fields& fields, unsigned day,
                        unsigned weekday, unsigned last) {
  const auto wanted = [&](unsigned date) {
    return date >= 1 && date <= last
           && (fields.nearest_workdays[date - 1]
               || (date == last && fields.nearest_workdays[last_workday_bit]));
  };
  if (weekday == 1 && (wanted(day - 1) || (day == 3 && wanted(1))))
    return true;
  if (weekday == 5 && (wanted(day + 1) || (day + 2 == last && wanted(last))))
    return true;
  return weekday >= 1 && weekday <= 5 && wanted(day);
}

} // namespace

bool cron_fields::selects(std::chrono::local_days day) const {
  const std::chrono::year_month_day date{day};
  const int year{date.year()};
  if (year < first_schedule_year || year > last_schedule_year
      || !years[year - first_schedule_year]
      || !months[unsigned{date.month()} - 1])
    return false;
  const unsigned number{date.day()};
  const unsigned last{(date.year() / date.month() / std::chrono::last).day()};
  const unsigned weekday = std::chrono::weekday{day}.c_encoding();
  const bool by_date = days[number - 1] || days_before_last[last - number]
                       || is_nearest_workday(*this, number, weekday, last);
  const bool by_weekday
    = weekdays[(number - 1) / 7 * 7 + weekday]
      || (number + 7 > last && weekdays[last_week * 7 + weekday]);
  return either_day ? by_date || by_weekday : by_date && by_weekday;
}

result<cron_fields> parse_cron_fields(std::string_view text,
                                      cron_dialect dialect) {
  if (text.size() > cron_bytes_limit)
    return fail(errc::too_large, "a cron expression has at most "
                                   + std::to_string(cron_bytes_limit)
                                   + " bytes");
  const auto words = split_cron(text, dialect);
  if (!words)
    return words.error();
  cron_fields fields;
  status error;
  const auto read = [&](size_t index, const cron_domain& domain, auto& into,
                        decltype(&read_relative_day) read_relative = nullptr) {
    const auto& list = (*words)[index];
    const auto items = split_words(list, ",");
    if (!error && std::ssize(items) != std::ranges::count(list, ',') + 1)
      error = domain.refuse(list, "has a stray comma");
    for (const auto& item : items)
      if (!error && !(read_relative && read_relative(item, fields)))
        error = read_cron_range(item, domain, dialect, into);
  };
  std::bitset<7> each_week;
  read(0, minute_domain, fields.minutes);
  read(1, hour_domain, fields.hours);
  read(2, day_domain, fields.days, read_relative_day);
  read(3, month_domain, fields.months);
  read(4, weekday_domain, each_week, read_relative_weekday);
  read(5, year_domain, fields.years);
  if (error)
    return error;
  for (size_t week = 0; week < last_week; ++week)
    fields.weekdays |= each_week.to_ullong() << (week * 7);
  const auto starred = [&](size_t index) {
    return (*words)[index][0] == '*';
  };
  fields.fixed_time = !starred(0) && !starred(1);
  fields.either_day
    = dialect == cron_dialect::vixie && !starred(2) && !starred(4);
  return fields;
}

} // namespace agora::jobs
