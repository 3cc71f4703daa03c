// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/testing/world.hpp"

namespace agora::simulation {

/// Runs the world until `missing` returns nothing. After `limit`, that is the
/// violation "`failure`: what is missing".
inline void await(world& sim, world::duration limit, const std::string& failure,
                  const std::function<std::string()>& missing,
                  world::duration step = std::chrono::milliseconds{500}) {
  for (auto end = sim.now() + limit; !sim.failed(); sim.run(sim.now() + step)) {
    auto left = missing();
    if (left.empty())
      return;
    if (sim.now() >= end)
      sim.violated(left.insert(0, failure + ": "));
  }
}

} // namespace agora::simulation
