// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/local_ports.hpp"

#include "runtime/base/replace_file.hpp"

#include <algorithm>

namespace agora {

namespace {

constexpr auto local_ports_mark = "avoids-ephemeral-ports";

} // namespace

interval local_agent_ports(const std::filesystem::path& work_dir,
                           uint32_t index) {
  constexpr uint64_t lowest = 31'000;
  constexpr uint64_t count = 600;
  // The default of net.ipv4.ip_local_port_range. Three agents fit below it,
  // and seven above.
  constexpr interval ephemeral{32'768, 60'999};
  constexpr uint32_t agents_below = 3;
  auto first = lowest + index * count;
  std::error_code ignored;
  if (index < local_port_ranges
      && std::filesystem::exists(work_dir / local_ports_mark, ignored)) {
    if (index < agents_below)
      return {first, std::min(first + count, ephemeral.first) - 1};
    first = ephemeral.last + 1 + (index - agents_below) * count;
  }
  return {first, first + count - 1};
}

status mark_local_ports(const std::filesystem::path& work_dir) {
  std::error_code ignored;
  if (std::filesystem::exists(work_dir / local_ports_mark, ignored))
    return {};
  // The mark changes nothing for the first two agents.
  for (uint32_t number = 3; number <= local_port_ranges; ++number)
    if (auto volumes
        = work_dir / ("agent-" + std::to_string(number)) / "volumes";
        std::filesystem::exists(volumes, ignored)
        && !std::filesystem::is_empty(volumes, ignored))
      return {};
  return replace_file(work_dir / local_ports_mark, "");
}

} // namespace agora
