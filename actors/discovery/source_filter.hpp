// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <set>
#include <string>

namespace agora::discovery {

/// Says who may reach the ports that are only for the cluster. It follows the
/// admitted_sources_file of the machine's agent; without that file, anybody
/// may. For one thread.
class source_filter {
public:
  /// @param file Empty for none.
  explicit source_filter(std::filesystem::path file);

  /// @param address Numeric.
  bool admits(const std::string& address);

  /// The addresses and ranges, one a line. Unset if anybody is admitted.
  const std::optional<std::string>& lines();

private:
  void refresh();

  std::filesystem::path file_;
  std::chrono::steady_clock::time_point refresh_due_;
  /// The file as it was last read.
  std::optional<std::string> text_;
  std::optional<std::string> lines_;
  /// The prefix_bits() of the lines, and the lengths that occur among them.
  std::set<std::string> prefixes_;
  std::set<size_t> lengths_;
};

} // namespace agora::discovery
