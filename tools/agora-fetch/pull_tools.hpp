// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/isolation/image_cache.hpp"
#include "runtime/isolation/registry_login.hpp"
#include "tools/agora-fetch/image_pull.hpp"

#include <chrono>
#include <filesystem>

namespace agora {

using pull_clock = std::chrono::steady_clock;

/// Of each step that asks a registry. The pause between them doubles.
constexpr int registry_attempts = 6;

/// The tools tell their errors apart only in words.
bool mentions(const std::string& said,
              std::initializer_list<const char*> signs);

/// Runs skopeo and umoci within the time and the room of one pull.
struct pull_tools {
  const pull_plan& plan;
  const registry_login& login;
  std::filesystem::path staging;
  pull_clock::time_point deadline;
  pull_clock::time_point started = pull_clock::now();
  mutable pull_clock::time_point noted = started;

  /// Tells the agent how far the pull is, unless it was told recently.
  void note_progress(const std::string& text) const;

  status check_size(uint64_t bytes) const;
  status check_deadline() const;
  /// The agent's own store is on this disk too.
  status check_room() const;

  /// Takes one of `count` locks.
  result<unique_fd> await_lock(const image_cache& cache,
                               const std::string& stem, size_t count) const;

  /// @param limit For each attempt.
  /// @param log Gets its standard error.
  result<std::string> run_skopeo(std::vector<std::string> arguments,
                                 pull_clock::duration limit,
                                 std::string* log = nullptr,
                                 int attempts = registry_attempts) const;
  status run_umoci(std::vector<std::string> arguments) const;

private:
  result<std::string> run_tool(std::vector<std::string> arguments,
                               pull_clock::time_point until,
                               std::string* log = nullptr) const;
  std::string login_used() const;
  std::string cause_in(std::string text) const;
};

} // namespace agora
