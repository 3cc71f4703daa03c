// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/ignore_rules.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <filesystem>
#include <fnmatch.h>

namespace agora::compose {

namespace {

using path_parts = std::vector<std::string>;

struct pattern_match {
  /// The pattern matches the path, or a directory above it.
  bool is_whole = false;
  /// It may match something below the path.
  bool may_continue = false;
};

/// It follows all positions in the pattern at once, so that many `**` take no
/// exponential time.
pattern_match match_parts(const path_parts& pattern, const path_parts& path) {
  std::vector<bool> reached(pattern.size() + 1);
  reached[0] = true;
  for (const auto& name : path) {
    std::vector<bool> next(reached.size());
    for (size_t i = 0; i < pattern.size(); ++i)
      if (reached[i] && pattern[i] == "**")
        next[i] = next[i + 1] = reached[i + 1] = true;
      else if (reached[i]
               && ::fnmatch(pattern[i].c_str(), name.c_str(), 0) == 0)
        next[i + 1] = true;
    if (next.back())
      return {true, true};
    reached = std::move(next);
  }
  return {false, std::ranges::count(reached, true) > 0};
}

} // namespace

ignore_rules::ignore_rules(std::string_view text) {
  while (!text.empty()) {
    auto whole = take_line(text);
    auto line = trim_blanks(whole);
    if (line.empty() || whole.starts_with('#'))
      continue;
    rule made{{}, line.starts_with('!')};
    line = trim_blanks(line.substr(made.is_exception ? 1 : 0));
    for (auto& part : split_words(
           std::filesystem::path{line}.lexically_normal().native(), "/")) {
      // As in Docker, "**.log" matches at any depth.
      if (part.starts_with("**") && part != "**")
        made.parts.emplace_back("**");
      made.parts.push_back(std::move(part));
    }
    if (!made.parts.empty())
      rules_.push_back(std::move(made));
  }
}

bool ignore_rules::excludes(std::string_view path) const {
  auto parts = split_words(path, "/");
  auto is_excluded = false;
  for (const auto& one : rules_)
    if (is_excluded == one.is_exception
        && match_parts(one.parts, parts).is_whole)
      is_excluded = !one.is_exception;
  return is_excluded;
}

bool ignore_rules::may_keep_below(std::string_view path) const {
  auto parts = split_words(path, "/");
  return std::ranges::any_of(rules_, [&](const rule& one) {
    return one.is_exception && match_parts(one.parts, parts).may_continue;
  });
}

void named_paths::add(std::string_view pattern) {
  // Links that lead to each other would add patterns without end.
  constexpr size_t patterns_limit = 1000;
  constexpr size_t parts_limit = 64;
  path_parts parts;
  for (const auto& part : split_words(
         (std::filesystem::path{"/"} / pattern).lexically_normal().native(),
         "/")) {
    if (part != "**" && part.find("**") != std::string::npos)
      break;
    // Go and fnmatch disagree about classes.
    parts.push_back(part.find('[') == std::string::npos ? part : "*");
  }
  if (parts.size() > parts_limit || patterns_.size() >= patterns_limit)
    parts.clear();
  patterns_.insert(std::move(parts));
}

bool named_paths::has(std::string_view path) const {
  auto parts = split_words(path, "/");
  return std::ranges::any_of(patterns_, [&](const path_parts& pattern) {
    return pattern.empty() || match_parts(pattern, parts).is_whole;
  });
}

bool named_paths::may_have_below(std::string_view path) const {
  auto parts = split_words(path, "/");
  return std::ranges::any_of(patterns_, [&](const path_parts& pattern) {
    return pattern.empty() || match_parts(pattern, parts).may_continue;
  });
}

void named_paths::follow(std::string_view link, std::string_view target) {
  auto parts = split_words(link, "/");
  auto resolved = std::filesystem::path{link}.parent_path() / target;
  std::vector<std::string> found;
  for (const auto& pattern : patterns_)
    if (auto rest = pattern.begin() + std::min(ssize(parts), ssize(pattern));
        std::equal(pattern.begin(), rest, parts.begin(), parts.end(),
                   [](const std::string& wanted, const std::string& name) {
                     return ::fnmatch(wanted.c_str(), name.c_str(), 0) == 0;
                   }))
      found.push_back(resolved / join_words({rest, pattern.end()}, "/"));
  for (const auto& pattern : found)
    add(pattern);
}

} // namespace agora::compose
