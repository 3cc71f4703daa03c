// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"

#include <chrono>
#include <filesystem>
#include <vector>

namespace agora {

/// v1::DockerRules.name, within its framework and role; empty if it has none.
std::string kept_name_of(const container_config& config);

/// Hands the files that a container has changed to the next one of its name, as
/// if the same container were started again. In between they are in
/// WORK_DIR/kept. Each step is one rename, so any thread may take it. Blocks.
class kept_files {
public:
  /// Twice the default of the longest launch delay.
  static constexpr std::chrono::minutes lifetime{10};

  explicit kept_files(std::filesystem::path work_dir);

  /// Before the container starts. Files for another image stay where they are.
  status take(const container_start& what,
              const std::filesystem::path& image) const;

  /// After it has ended, also if a reboot has ended it.
  void put_back(const container_id& container) const;

  /// Makes its files end with it.
  void disown(const container_id& container) const;

  /// Withdraws the files that nobody has taken in time, for the caller to
  /// delete.
  [[nodiscard]] std::vector<std::filesystem::path>
  expire(std::chrono::system_clock::time_point now) const;

private:
  std::filesystem::path work_dir_;
  /// The time for which the machine was off does not count.
  std::chrono::system_clock::time_point started_
    = std::chrono::system_clock::now();
};

} // namespace agora
