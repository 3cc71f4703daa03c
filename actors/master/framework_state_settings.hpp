// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "storage/cluster/cluster_limits.hpp"

#include <cstddef>

namespace agora {

/// How much frameworks may store in the cluster's log for themselves, and ask
/// for at once. A leader judges by it before it proposes; what the log itself
/// takes (cluster_limits) is more, and the same at every master.
struct framework_state_settings {
  /// Bytes of one value.
  size_t value_bytes = size_t{256} << 10;
  /// Keys of one framework.
  size_t keys = 10'000;
  /// Bytes of all keys and values of one framework.
  size_t total_bytes = size_t{16} << 20;
  /// Prefixes that one session watches.
  size_t watches = 64;
  /// Requests of one session that are not answered, in number and bytes. Fewer
  /// than the log remembers outcomes of.
  size_t requests = 128;
  size_t request_bytes = size_t{8} << 20;
  /// In place of `keys` and `total_bytes`, for a framework with a key.
  size_t keyed_keys = 1'000'000;
  size_t keyed_total_bytes = size_t{512} << 20;
};

/// Whether what a master is told is at least one key, and within what the log
/// takes.
/// @returns errc::invalid_config naming the setting.
status check_settings(const framework_state_settings& settings,
                      const cluster_limits& limits);

} // namespace agora
