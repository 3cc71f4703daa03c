// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/codes.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace agora::service {

/// What is wrong with a request, and what it has that has no effect.
struct findings {
  /// Of each list; further entries are dropped.
  static constexpr size_t limit = 100;

  struct error {
    /// As Marathon writes it: "/healthChecks(0)/path".
    std::string path;
    std::string text;
    /// See reject().
    bool is_final = false;
  };

  std::vector<error> errors;
  std::vector<std::string> warnings;
  /// By warning, for those that clients decide by.
  std::map<std::string, std::string> warning_codes;
  /// By key: the first warning that it asks for something in vain.
  std::map<std::string, std::string> ignored;
  /// The regular expressions that were compiled for the request.
  std::set<std::string> patterns;
  /// Marathon ignores unknown keys, so for apps they are only warnings.
  bool refuses_unknown_keys = false;

  /// Records an error unless `holds`.
  bool require(bool holds, const std::string& path, const std::string& text) {
    auto is_rejected = [&](const error& one) {
      return one.is_final && one.path == path;
    };
    if (!holds && errors.size() < limit
        && std::ranges::none_of(errors, is_rejected))
      errors.push_back({path.empty() ? "/" : path, text});
    return holds;
  }

  /// Records that a value cannot be read. Later checks see a stand-in for it,
  /// so their errors at `path` would be false, and are dropped.
  void reject(const std::string& path, const std::string& text) {
    if (errors.size() < limit)
      errors.push_back({path, text, true});
  }

  /// Records an error if a feature that Agora lacks is `used`.
  void forbid(bool used, const std::string& path, const std::string& feature) {
    require(!used, path, "not supported yet: " + feature);
  }

  void warn(const std::string& path, const std::string& text,
            std::string_view code = {}) {
    if (warnings.size() >= limit)
      return;
    warnings.push_back(path + ": " + text);
    if (!code.empty())
      warning_codes[warnings.back()] = code;
  }

  /// Warns that the definition lacks what `key` was meant to give it.
  void warn_of_ignored(const std::string& key, const std::string& path,
                       const std::string& text,
                       std::string_view code = codes::ignored_key) {
    warn(path, text, code);
    // Old definitions have Docker's BRIDGE there, and lack nothing.
    if (key != "network")
      ignored.try_emplace(key, path + ": " + text);
  }

  /// Empty if `warning` has none.
  [[nodiscard]] std::string code_for(const std::string& warning) const {
    auto known = warning_codes.find(warning);
    return known != warning_codes.end() ? known->second : "";
  }
};

inline std::string item_path(const std::string& list, size_t index) {
  return list + "(" + std::to_string(index) + ")";
}

} // namespace agora::service
