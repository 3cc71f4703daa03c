// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/sandbox_gc_policy.hpp"

#include <algorithm>

namespace agora {

sandbox_remove
sandboxes_to_remove(sandbox_inventory inventory,
                    const std::set<std::filesystem::path>& in_use,
                    const sandbox_gc_settings& settings, wall_time now) {
  sandbox_remove plan;
  plan.disk_limit = 1.0 - settings.disk_headroom;
  auto& all = inventory.sandboxes;
  std::stable_sort(all.begin(), all.end(), [](auto& one, auto& other) {
    return one.since < other.since;
  });
  for (auto& sandbox : all) {
    if (in_use.contains(sandbox.path.filename()))
      continue;
    if (now - sandbox.since >= settings.age)
      plan.sandboxes.push_back(std::move(sandbox.path));
    else if (inventory.disk_used >= plan.disk_limit)
      plan.expendable.push_back(std::move(sandbox.path));
  }
  return plan;
}

} // namespace agora
