// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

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
  };

  std::vector<error> errors;
  std::vector<std::string> warnings;
  /// The regular expressions that were compiled for the request.
  std::set<std::string> patterns;
  /// Marathon ignores unknown keys, so for apps they are only warnings.
  bool refuses_unknown_keys = false;

  /// Records an error unless `holds`.
  bool require(bool holds, const std::string& path, const std::string& text) {
    if (!holds && errors.size() < limit)
      errors.push_back({path.empty() ? "/" : path, text});
    return holds;
  }

  /// Records an error if a feature that Agora lacks is `used`.
  void forbid(bool used, const std::string& path, const std::string& feature) {
    require(!used, path, "not supported yet: " + feature);
  }

  void warn(const std::string& path, const std::string& text) {
    if (warnings.size() < limit)
      warnings.push_back(path + ": " + text);
  }
};

inline std::string item_path(const std::string& list, size_t index) {
  return list + "(" + std::to_string(index) + ")";
}

} // namespace agora::service
