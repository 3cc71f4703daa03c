// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/descriptor_shares.hpp"

#include <algorithm>

namespace agora {

std::vector<descriptor_use>
over_descriptor_budget(std::vector<descriptor_use> uses, uint64_t budget) {
  std::map<std::string, uint64_t> by_tenant;
  uint64_t total = 0;
  for (const auto& use : uses) {
    by_tenant[use.tenant] += use.count;
    total += use.count;
  }
  std::vector<descriptor_use> chosen;
  while (by_tenant.size() > 1 && total > budget) {
    auto largest
      = std::ranges::max_element(uses, {}, [&](const descriptor_use& use) {
          return std::pair{by_tenant[use.tenant], use.count};
        });
    chosen.push_back(*largest);
    by_tenant[largest->tenant] -= largest->count;
    total -= std::exchange(largest->count, 0);
  }
  return chosen;
}

} // namespace agora
