// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include <cstdint>
#include <string>

namespace agora::load {

struct replay_settings {
  std::string trace;
  /// Alibaba's list of nodes. If empty, `trace` is in the Standard Workload
  /// Format.
  std::string nodes;
  uint32_t processors = 0;
  uint32_t preemptible_up_to = 0;
  /// Shuffles Alibaba's tasks unless it is 0.
  uint32_t seed = 0;
};

/// The figures of the allocator and of the baselines. An error names the file.
result<json_value> measure_replay(const replay_settings& settings);

} // namespace agora::load
