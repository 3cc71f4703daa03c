// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/format/stored_state.hpp"

#include <utility>

namespace agora {

result<loaded_state> load_stored_state(const state_source& source,
                                       const cluster_limits& limits) {
  uint64_t index = 0;
  auto records = [&](const cluster_state::record_visitor& visitor) {
    status bad;
    auto visited = source.visit_all([&](auto key, auto value) {
      bad = visitor(key, value);
      return bad ? visit::stop : visit::more;
    });
    if (bad)
      return bad;
    if (!visited)
      return std::move(visited.error());
    index = *visited;
    return bad;
  };
  auto cluster = cluster_state::load(records, limits);
  if (!cluster)
    return std::move(cluster.error());
  return loaded_state{std::move(*cluster), index};
}

} // namespace agora
