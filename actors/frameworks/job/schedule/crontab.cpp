// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/schedule/crontab.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

namespace agora::jobs {

namespace {

constexpr size_t crontab_variables_bytes_limit = size_t{64} << 20;

std::string without_quotes(std::string_view text) {
  text = trim_blanks(text);
  if (text.size() >= 2 && text.front() == text.back()
      && (text.front() == '"' || text.front() == '\''))
    text = text.substr(1, text.size() - 2);
  return std::string{text};
}

/// A line that was pasted from a web page may have no-break spaces.
std::string take_crontab_word(std::string_view& line) {
  std::string word{
    line.substr(0, std::min(line.find_first_of(" \t"), line.find("\u00a0")))};
  line = trim_blanks(line.substr(word.size()));
  return word;
}

void split_at_percent(std::string_view text, crontab_entry& entry) {
  auto* into = &entry.command;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) {
      if (text[++i] != '%')
        into->push_back('\\');
      into->push_back(text[i]);
    } else if (text[i] == '%' && into == &entry.command) {
      into = &entry.input;
    } else {
      into->push_back(text[i] == '%' ? '\n' : text[i]);
    }
  }
  if (!entry.input.empty() && !entry.input.ends_with('\n'))
    entry.input += '\n';
}

void read_crontab_entry(std::string_view line, crontab_form form,
                        crontab_entry& entry) {
  // With a dash, cronie keeps the job out of syslog.
  if (line.starts_with('-'))
    line = trim_blanks(line.substr(1));
  std::vector<std::string> fields(line.starts_with('@') ? 1 : 5);
  for (auto& field : fields)
    field = take_crontab_word(line);
  entry.cron = trim_blanks(join_words(fields));
  if (form == crontab_form::system)
    entry.user = take_crontab_word(line);
  split_at_percent(line, entry);
}

} // namespace

result<std::vector<crontab_entry>> parse_crontab(std::string_view text,
                                                 crontab_form form) {
  std::vector<crontab_entry> entries;
  crontab_entry next;
  size_t copied_bytes = 0;
  while (!text.empty()) {
    ++next.line;
    const auto line = trim_blanks(take_line(text));
    if (line.starts_with('#')) {
      next.comment = trim_blanks(line.substr(1));
      continue;
    }
    const auto equals = line.find('=');
    const auto name = without_quotes(line.substr(0, equals));
    if (equals != std::string_view::npos && is_token(name, "_.-", equals)) {
      next.variables[name] = without_quotes(line.substr(equals + 1));
    } else if (!line.empty()) {
      for (const auto& one : next.variables)
        copied_bytes += sizeof one + one.first.size() + one.second.size();
      if (copied_bytes > crontab_variables_bytes_limit)
        return fail(errc::too_large, "line " + std::to_string(next.line)
                                       + ": too many jobs and variables");
      read_crontab_entry(line, form, entries.emplace_back(next));
    }
    next.comment.clear();
  }
  return entries;
}

} // namespace agora::jobs
