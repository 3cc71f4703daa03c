// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace agora::compose {

/// The patterns of a .dockerignore, with Docker's meaning: the last one that
/// matches a path or a directory above it decides.
class ignore_rules {
public:
  explicit ignore_rules(std::string_view text);

  /// @param path Below the context, as in "src/main.py".
  [[nodiscard]] bool excludes(std::string_view path) const;

  /// Whether an exception could match something below an excluded directory.
  [[nodiscard]] bool may_keep_below(std::string_view path) const;

private:
  struct rule {
    std::vector<std::string> parts;
    bool is_exception = false;
  };

  std::vector<rule> rules_;
};

/// The paths of a context that BuildKit reads for some patterns. In doubt it
/// names more, which BuildKit then ignores.
class named_paths {
public:
  /// @param pattern As in COPY; "." for all.
  void add(std::string_view pattern);

  /// Whether a pattern matches the path, or a directory above it.
  [[nodiscard]] bool has(std::string_view path) const;

  /// Whether a pattern may lead through the path.
  [[nodiscard]] bool may_have_below(std::string_view path) const;

  /// Lets the patterns that end at a link, or lead through it, go on at its
  /// target.
  void follow(std::string_view link, std::string_view target);

  [[nodiscard]] size_t size() const {
    return patterns_.size();
  }

private:
  std::set<std::vector<std::string>> patterns_;
};

} // namespace agora::compose
