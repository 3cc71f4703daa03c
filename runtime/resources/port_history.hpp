// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/ranges.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace agora {

/// The ports of one agent in the order in which tasks have freed them. A proxy
/// or a DNS cache may still send an ended task's requests to its port, so the
/// port that was freed last is the worst one for another task.
class port_history {
public:
  /// Covers an agent's default range. Older ports count as never used.
  static constexpr size_t ports_limit = 1024;

  /// Makes these the newest. Numbers above 65535 are ignored.
  void add(const ranges& freed);

  /// Adds what another node remembers, as older than all that is known here.
  void add_older(std::span<const uint32_t> freed);

  /// Oldest first, each once.
  const std::vector<uint16_t>& ports() const {
    return ports_;
  }

private:
  void trim();

  std::vector<uint16_t> ports_;
};

/// A port of `free` that is not in `freed`, or else the first of `freed` that
/// is free.
/// @param random Picks among the former, so that agents that share a machine
/// and
///               a range rarely collide.
/// @pre `free` is not empty, and has no number above 65535.
uint32_t least_recent_port(const ranges& free, std::span<const uint32_t> freed,
                           uint64_t random);

} // namespace agora
