// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/event_writer.hpp"

#include "runtime/base/utf8.hpp"

namespace agora::compose {

namespace {

Event::Lines first_lines_of(const std::vector<std::string>& all) {
  constexpr size_t lines_limit = 100;
  Event::Lines shown;
  for (size_t i = 0; i < std::min(all.size(), lines_limit); ++i)
    shown.add_lines(valid_utf8(all[i]));
  if (all.size() > lines_limit)
    shown.add_lines("and " + std::to_string(all.size() - lines_limit)
                    + " more");
  return shown;
}

} // namespace

bool event_writer::is_news(const std::string& line) {
  constexpr size_t told_bytes_limit = size_t{1} << 20;
  if (told_bytes_ > told_bytes_limit || !told_.insert(line).second)
    return false;
  told_bytes_ += line.size();
  return true;
}

void event_writer::warn(const std::vector<std::string>& lines) {
  std::vector<std::string> untold;
  for (const auto& line : lines)
    if (is_news(line))
      untold.push_back(line);
  if (!untold.empty())
    *add().mutable_warnings() = first_lines_of(untold);
}

void event_writer::note(const std::string& line) {
  if (is_news(line))
    add().mutable_notes()->add_lines(valid_utf8(line));
}

void event_writer::tell_progress(const std::string& line) {
  if (is_news(line))
    add().set_progress(valid_utf8(line));
}

status event_writer::check(const std::vector<std::string>& errors) {
  if (errors.empty())
    return {};
  *add().mutable_errors() = first_lines_of(errors);
  return fail(errc::invalid_argument, "nothing was changed");
}

} // namespace agora::compose
