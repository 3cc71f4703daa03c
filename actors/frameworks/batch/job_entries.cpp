// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/job_entries.hpp"

#include "runtime/base/text_file.hpp"

#include <algorithm>

namespace agora {

namespace {

constexpr auto no_end = std::string_view::npos;

/// The length of the JSON string, object or array at the start of `text`, or
/// no_end if it is not closed. The JSON parser judges what is inside.
size_t json_length(std::string_view text) {
  size_t depth = 0;
  char quote = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    auto c = text[at];
    if (quote != 0 && c == '\\')
      ++at;
    else if (quote != 0)
      quote = c == quote ? '\0' : quote;
    else if (c == '"' || c == '\'')
      quote = c;
    else if (c == '{' || c == '[')
      ++depth;
    else if (c == '}' || c == ']')
      --depth;
    if (depth == 0 && quote == 0)
      return at + 1;
  }
  return no_end;
}

/// A shell group has a blank and a command after its brace.
bool begins_object(std::string_view line) {
  if (!line.starts_with('{'))
    return false;
  auto next = trim_blanks(line.substr(1));
  auto word = next.substr(0, next.find_first_of(" \t"));
  return next.empty() || next.size() + 1 == line.size() || next == "}"
         || next.starts_with('"') || (word.size() > 1 && word.ends_with(':'));
}

/// The shell's `[ -f x ]` and `[[ -f x ]]` have a blank after the brackets, and
/// no comma after their first word.
bool begins_array(std::string_view line) {
  if (!line.starts_with('[') || line.starts_with("[[ "))
    return false;
  auto next = trim_blanks(line.substr(1));
  if (next.empty() || next.size() + 1 == line.size() || next.starts_with('{'))
    return true;
  if (next.find_first_of("\"'") != 0 || json_length(next) == no_end)
    return false;
  auto after = trim_blanks(before_comment(next.substr(json_length(next))));
  return after.empty() || after == "]"
         || (after.starts_with(',')
             && after.find_last_of("],\"'}") == after.size() - 1);
}

/// Why `line` is neither safe to run nor to read as JSON; null if it is.
const char* ambiguity_of(std::string_view line) {
  if (line == "---" || line.starts_with("- "))
    return "this looks like YAML; write one shell command a line, or JSON";
  if (line.starts_with("```"))
    return "this is a Markdown fence; remove it";
  if ((line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1
      && before_comment(line) == line)
    return "a backslash does not continue a line; write the command on one "
           "line";
  if (line.starts_with("[ \"$") && line.ends_with("\" ]")
      && json_length(line.substr(2)) + 4 == line.size())
    return "this is both a shell test and a JSON array; write test -n, or no "
           "blank after the bracket";
  return nullptr;
}

class entry_reader {
public:
  entry_reader(std::string_view list,
               const std::function<status(job_entry)>& visit)
    : rest_(list), visit_(visit) {
  }

  status read_all() {
    for (; !rest_.empty(); ++position_)
      if (auto err = read_next())
        return err;
    return {};
  }

private:
  status wrong(const std::string& why) const {
    return fail(errc::invalid_argument,
                "line " + std::to_string(line_) + ": " + why);
  }

  void advance(size_t bytes) {
    auto passed = rest_.substr(0, bytes);
    line_
      += static_cast<size_t>(std::count(passed.begin(), passed.end(), '\n'));
    rest_.remove_prefix(passed.size());
  }

  void next_line() {
    ++line_;
    take_line(rest_);
  }

  status read_next() {
    auto line = trim_blanks(rest_.substr(0, rest_.find('\n')));
    if (line.empty() || line.starts_with('#') || line.starts_with("// ")) {
      next_line();
      return {};
    }
    if (const auto* why = ambiguity_of(line))
      return wrong(why);
    auto is_array = begins_array(line);
    if (!is_array && !begins_object(line)) {
      job_entry command{std::string{line}, false, line_, position_};
      next_line();
      return visit_(std::move(command));
    }
    advance(static_cast<size_t>(line.data() - rest_.data()));
    if (auto err = is_array ? read_array() : read_json())
      return err;
    auto after = trim_blanks(rest_.substr(0, rest_.find('\n')));
    if (!after.empty() && after != "," && !after.starts_with('#'))
      return wrong("there is more text after the JSON value");
    next_line();
    return {};
  }

  status read_json() {
    auto length = json_length(rest_);
    if (length == no_end)
      return wrong("not a JSON object: a bracket or quote is not closed");
    job_entry entry{std::string{rest_.substr(0, length)}, true, line_,
                    position_};
    advance(length);
    return visit_(std::move(entry));
  }

  /// Passes white space, and `c` if it follows.
  bool skip(char c) {
    advance(rest_.find_first_not_of(" \t\r\n"));
    if (!rest_.starts_with(c))
      return false;
    advance(1);
    return true;
  }

  status read_array() {
    skip('[');
    for (auto first = true; !skip(']'); first = false) {
      if (rest_.empty())
        return wrong("the JSON array is not closed");
      if (rest_.find_first_of("{\"'") != 0)
        return wrong("an element of a JSON array must be a job's object, or a "
                     "command as a string");
      position_ += first ? 0 : 1;
      if (auto err = read_json())
        return err;
      if (!skip(',') && !rest_.empty() && !rest_.starts_with(']'))
        return wrong("a comma is missing in the JSON array");
    }
    return {};
  }

  std::string_view rest_;
  const std::function<status(job_entry)>& visit_;
  size_t line_ = 1;
  size_t position_ = 1;
};

} // namespace

status for_each_job_entry(std::string_view list,
                          const std::function<status(job_entry)>& visit) {
  return entry_reader{list, visit}.read_all();
}

} // namespace agora
