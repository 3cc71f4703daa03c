// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/setting_values.hpp"
#include "tools/agora/output/console.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

// Commands that run work in the cluster: each is a framework while it runs.

namespace agora {

/// What each job gets.
struct work_settings {
  double cpus = 0.1;
  /// If set, it is enforced.
  std::optional<memory_size> mem;
  std::string name;
  /// Empty: the default role.
  std::string role;
  std::string user;
  /// NAME=VALUE, or NAME to hand on the tool's own.
  std::vector<std::string> env;
  uint32_t gpus = 0;
  bool preemptible = false;
  int32_t priority = 0;
  bool dry_run = false;

  // Only `agora run` has these.
  std::optional<uint32_t> gang;
  /// VARIABLE=SECRET.
  std::vector<std::string> secrets;
  std::string image;
  memory_size disk{};
  double cpus_limit = 0;
  std::vector<std::string> volumes;
  /// Unset: the bridge for an image that is no gang, and otherwise the host's.
  std::optional<std::string> network;
  bool interactive = false;
  bool terminal = false;
  /// The app whose container it gets.
  std::string like;
};

/// The variables of --env, by name.
result<std::map<std::string, std::string>>
environment_of(const std::vector<std::string>& words);

/// Runs a command and waits for it. Returns its exit code.
int run_in_cluster(const tool_settings& settings, const work_settings& work,
                   const std::vector<std::string>& words);

struct batch_settings {
  work_settings each;
  /// A path, or "-" for standard input. May be empty with `resume`.
  std::string file;
  unsigned retries = 0;
  size_t parallelism = 0;
  std::string output_folder;
  bool quiet = false;
  /// See batch_options.
  bool durable = false;
  std::string resume;
};

/// Runs a list of jobs and waits for them. Returns 0 if all have succeeded.
int run_batch_in_cluster(const tool_settings& settings,
                         const batch_settings& batch);

} // namespace agora
