// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>

namespace agora {

/// How this process introduces itself: "agorad 0.25.0 (commit 0123456789ab,
/// cluster version 25) committed 1799400000". Only agorad and the admin tool
/// set it, before they start a thread. So users' programs name no release, and
/// no library is rebuilt with each commit.
inline std::string& own_software() {
  static std::string software;
  return software;
}

/// own_software(), or `unnamed` in a user's program.
inline std::string own_software_or(const char* unnamed) {
  return own_software().empty() ? unnamed : own_software();
}

/// The release that a node runs. Other releases parse the same texts, so the
/// form of own_software() never changes.
struct program_build {
  /// Earlier releases leave parts out, which makes them sort first.
  explicit program_build(std::string_view software = {}) {
    auto read = [&](std::string_view label, auto& number) {
      auto at = software.find(label);
      if (at != std::string_view::npos)
        std::from_chars(software.data() + at + label.size(),
                        software.data() + software.size(), number);
      return at;
    };
    read("cluster version ", version);
    software = software.substr(0, read(" committed ", committed_seconds));
    name = software.substr(
      std::min(software.find_first_of("0123456789"), software.size()));
  }

  bool is_older_than(const program_build& other) const {
    return name != other.name && rank() < other.rank();
  }

  std::tuple<uint32_t, int64_t, std::string> rank() const {
    return {version, committed_seconds, name};
  }

  /// For messages.
  std::string text() const {
    return name.empty() ? "an earlier release" : name;
  }

  /// "0.25.0 (commit 0123456789ab, cluster version 25)"; empty if not known.
  std::string name;
  /// The newest cluster version that it supports.
  uint32_t version = 0;
  int64_t committed_seconds = 0;
};

} // namespace agora
