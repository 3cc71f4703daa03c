// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"
#include "storage/log/state_source.hpp"

#include <string_view>

namespace agora {

/// What a cluster's log is called in the store of a master.
inline constexpr std::string_view cluster_log_name = "cluster";

struct loaded_state {
  cluster_state cluster;
  /// The last entry of the log that it has taken in.
  uint64_t index = 0;
};

/// The cluster's state from what is stored of it.
/// @returns as cluster_state::load; what `source` fails with.
result<loaded_state> load_stored_state(const state_source& source,
                                       const cluster_limits& limits);

} // namespace agora
