// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/scaffold/app_folder.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <glob.h>

namespace agora::scaffold {

std::string app_folder::text(const std::string& name) {
  // The lock files of large workspaces have tens of MiB.
  constexpr size_t bytes_limit = size_t{64} << 20;
  auto read = read_text_file(name, bytes_limit);
  if (read)
    return std::move(*read);
  if (!failure && code_of(read.error()) != errc::not_found)
    failure = read.error();
  return {};
}

std::vector<std::string> app_folder::lines(const std::string& name) {
  std::vector<std::string> kept;
  const auto whole = text(name);
  for (std::string_view rest = whole; !rest.empty();)
    if (auto line = trim_blanks(before_comment(take_line(rest)));
        !line.empty() && !line.starts_with('#'))
      kept.emplace_back(line);
  return kept;
}

bool app_folder::mentions(const std::string& name,
                          const std::vector<std::string_view>& parts) {
  const auto whole = text(name);
  return std::ranges::any_of(parts, [&](std::string_view part) {
    return whole.find(part) != std::string::npos;
  });
}

std::string app_folder::toml_string(const std::string& name,
                                    std::string_view table,
                                    std::string_view key) {
  auto is_in_table = false;
  for (const auto& line : lines(name)) {
    auto equals = line.find('=');
    if (equals == std::string::npos) {
      if (line.starts_with('['))
        is_in_table = join_words(split_words(line, "[] \t"), "") == table;
    } else if (is_in_table
               && join_words(split_words(line.substr(0, equals), " \t\"'"))
                    == key) {
      auto quoted = split_words(trim_blanks(line.substr(equals + 1)), "\"'");
      return quoted.empty() ? "" : quoted[0];
    }
  }
  return {};
}

std::vector<std::string> find_files(std::string_view patterns) {
  std::vector<std::string> paths;
  for (const auto& pattern : split_words(patterns)) {
    glob_t matches{};
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no pattern has a ~.
    if (::glob(pattern.c_str(), 0, nullptr, &matches) == 0)
      paths.insert(paths.end(), matches.gl_pathv,
                   matches.gl_pathv + matches.gl_pathc);
    ::globfree(&matches);
  }
  return paths;
}

bool has_file(std::string_view patterns) {
  return !find_files(patterns).empty();
}

} // namespace agora::scaffold
