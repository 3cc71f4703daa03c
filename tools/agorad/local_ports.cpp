// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/local_ports.hpp"

#include <algorithm>

namespace agora {

interval local_agent_ports(uint32_t index) {
  constexpr uint64_t lowest = 31'000;
  constexpr uint64_t count = 600;
  // The default of net.ipv4.ip_local_port_range. Three agents fit below it,
  // and seven above.
  constexpr interval ephemeral{32'768, 60'999};
  constexpr uint32_t agents_below = 3;
  if (index < agents_below) {
    auto first = lowest + index * count;
    return {first, std::min(first + count, ephemeral.first) - 1};
  }
  auto first = ephemeral.last + 1 + (index - agents_below) * count;
  return {first, first + count - 1};
}

} // namespace agora
