// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/config_file.hpp"

#include "runtime/base/text_file.hpp"

#include <filesystem>

namespace agora {

namespace {

/// Sets the value of `line` from what follows its =.
status read_config_value(std::string_view text, config_line& line) {
  auto value = trim_blanks(text);
  if (value.starts_with('"') || value.starts_with('\'')) {
    // The first quote that only a comment follows closes the value.
    for (auto end = value.find(value.front(), 1); end != std::string_view::npos;
         end = value.find(value.front(), end + 1)) {
      auto rest = value.substr(end + 1);
      if (trim_blanks(before_comment(rest)).empty()) {
        line.value = value.substr(1, end - 1);
        return {};
      }
    }
    return fail(errc::invalid_config, "the value's closing quote is missing");
  }
  line.value = trim_blanks(before_comment(text));
  // Not in general: resources and attributes have ; between their items.
  auto semicolon = line.value.find(" ;");
  if (semicolon != std::string::npos && line.value.find(':') > semicolon)
    return fail(errc::invalid_config,
                "the ; may begin a comment, or be part of the value; begin a "
                "comment with #, or put the value in quotes");
  if (line.value != value)
    line.with_comment = value;
  return {};
}

} // namespace

result<std::vector<config_line>> parse_config(std::string_view text,
                                              const std::string& origin) {
  std::vector<config_line> lines;
  size_t number = 0;
  while (!text.empty()) {
    ++number;
    auto line = trim_blanks(take_line(text));
    if (line.empty() || line.front() == '#' || line.front() == ';')
      continue;
    auto at = origin + ":" + std::to_string(number) + ": ";
    auto equals = line.find('=');
    auto name = trim_blanks(line.substr(0, equals));
    if (equals == std::string_view::npos || name.empty())
      return fail(errc::invalid_config,
                  at + "expected a line of the form: name = value");
    lines.push_back({number, std::string{name}, {}});
    if (auto err = read_config_value(line.substr(equals + 1), lines.back()))
      return fail(errc::invalid_config, at + text_of(err));
  }
  return lines;
}

result<std::vector<config_line>> read_config_file(const std::string& path) {
  auto text = read_text_file(path, config_file_bytes_limit);
  if (!text)
    return fail(errc::invalid_config,
                "configuration file: " + text_of(text.error()));
  auto lines = parse_config(*text, path);
  if (!lines)
    return lines;
  // A node must not silently leave a directory with such a name behind.
  std::error_code ignored;
  for (const auto& line : *lines)
    if (std::filesystem::exists(line.with_comment, ignored))
      return fail(errc::invalid_config,
                  path + ":" + std::to_string(line.line)
                    + ": the # may begin a comment, or be part of the "
                      "existing path \""
                    + line.with_comment + "\"; put the value in quotes");
  return lines;
}

} // namespace agora
