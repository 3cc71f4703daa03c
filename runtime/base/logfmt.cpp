// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/logfmt.hpp"

#include "runtime/base/recent_log.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <string_view>

namespace agora::logfmt {

namespace {

/// Formats a part of a pattern, whose first field is the argument `next`.
std::string format_part(std::string_view part, fmt::format_args args,
                        int& next) {
  std::string numbered;
  for (size_t i = 0; i < part.size(); ++i) {
    numbered += part[i];
    if (part.substr(i).starts_with("{{"))
      numbered += part[++i];
    else if (part[i] == '{')
      numbered += std::to_string(next++);
  }
  return fmt::vformat(numbered, args);
}

bool is_bare_value(std::string_view text) {
  return std::ranges::all_of(text, [](char c) {
    return c > ' ' && c <= '~' && c != '=' && c != '"' && c != '\\';
  });
}

std::string in_quotes(std::string_view text) {
  std::string escaped = "\"";
  for (auto c : text) {
    if (c == '"' || c == '\\')
      escaped += '\\';
    escaped += c;
  }
  return escaped + '"';
}

bool are_numbers(fmt::format_args args, int first, int end) {
  auto is_number = []<class Value>(Value) {
    return std::is_arithmetic_v<Value>;
  };
  while (first < end && fmt::visit_format_arg(is_number, args.get(first)))
    ++first;
  return first == end;
}

/// The key of the value that follows `line`.
std::string_view last_key(std::string_view line) {
  line.remove_suffix(line.ends_with('=') ? 1 : 0);
  return line.substr(line.rfind(' ') + 1);
}

/// @param redacts Leaves out the arguments that are not shareable.
std::string render_line(fmt::string_view pattern, fmt::format_args args,
                        bool redacts) {
  std::string_view rest{pattern.data(), pattern.size()};
  std::string line;
  int next = 0;
  auto format_until = [&](size_t end) {
    auto part = rest.substr(0, end);
    rest.remove_prefix(part.size());
    auto first = next;
    auto text = format_part(part, args, next);
    if (redacts && !are_numbers(args, first, next)
        && !is_shareable({pattern.data(), pattern.size()}, last_key(line)))
      text = part.starts_with('=') ? "=[removed]" : "[removed]";
    return text;
  };
  while (!rest.empty()) {
    if (rest.starts_with('"')) {
      rest.remove_prefix(1);
      line += in_quotes(format_until(rest.find('"')));
      rest.remove_prefix(rest.empty() ? 0 : 1);
    } else if (rest.starts_with('=') && !rest.starts_with("=\"")) {
      auto value = format_until(rest.find(' ')).substr(1);
      line += '=' + (is_bare_value(value) ? value : in_quotes(value));
    } else if (rest.starts_with('{')) {
      // An argument in the phrase may be several words, but no pair.
      auto words = format_until(rest.find_first_of(" =\""));
      auto is_plain = words.find_first_of("=\"") == std::string::npos;
      line += is_plain ? words : in_quotes(words);
    } else {
      line += format_until(rest.find_first_of("\"={", 1));
    }
  }
  return printable(line);
}

} // namespace

std::string format_line(fmt::string_view pattern, fmt::format_args args) {
  return render_line(pattern, args, false);
}

void write_line(spdlog::level::level_enum level, fmt::string_view pattern,
                fmt::format_args args) {
  auto* logger = spdlog::default_logger_raw();
  if (!logger->should_log(level))
    return;
  auto line = format_line(pattern, args);
  logger->log(level, spdlog::string_view_t{line.data(), line.size()});
  if (level >= spdlog::level::info)
    keep_line(level, render_line(pattern, args, true));
}

} // namespace agora::logfmt
