// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/settings_file.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/config_file.hpp"

#include <algorithm>

namespace agora::setup {

namespace {

/// The plainest line that reads back as this one setting.
result<std::string> line_for(const std::string& name,
                             const std::string& value) {
  for (const std::string quote : {"", "\"", "'"}) {
    auto line = join_words({name, " = ", quote, value, quote, "\n"}, "");
    auto read = settings_in(line, "");
    if (read && *read == setting_map{{name, value}}
        && value.find('\r') == std::string::npos)
      return line;
  }
  return fail(errc::invalid_config, "a settings file cannot hold the value of "
                                      + quoted_excerpt(name));
}

} // namespace

std::string canonical_name(std::string_view written) {
  auto name = ascii_lower(trim_blanks(written));
  std::ranges::replace(name, '_', '-');
  return name;
}

result<setting_map> settings_in(std::string_view text,
                                const std::string& origin) {
  auto lines = parse_config(text, origin);
  if (!lines)
    return lines.error();
  setting_map values;
  for (const auto& line : *lines)
    values[canonical_name(line.name)] = line.value;
  return values;
}

std::string without_settings(std::string_view text,
                             const std::set<std::string>& names) {
  std::string kept;
  while (!text.empty())
    if (auto line = take_line(text);
        !names.contains(canonical_name(line.substr(0, line.find('=')))))
      kept.append(line).append("\n");
  return kept;
}

result<std::string> with_settings(std::string_view text,
                                  const setting_map& values) {
  std::string changed{text};
  for (const auto& [name, value] : values) {
    auto line = line_for(name, value);
    if (!line)
      return line.error();
    changed = without_settings(changed, {name}) + *line;
  }
  return changed;
}

} // namespace agora::setup
