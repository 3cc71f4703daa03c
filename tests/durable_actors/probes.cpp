// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/durable_actors/probes.hpp"

namespace probes {

std::vector<durable::actor_type> types_of(version which) {
  if (which == version::first)
    return {accounts(), counters(), relays()};
  if (which == version::second)
    return {accounts(), counter_type<Double>{"counter"}, relays()};
  // It would read accounts as counters.
  return {counter_type<>{"account"}, counters(), relays()};
}

} // namespace probes
