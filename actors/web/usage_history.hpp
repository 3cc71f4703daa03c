// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"

namespace agora::web {

/// USAGE HISTORY: the cluster's total and allocated resources over the last
/// hour, as this master has applied them. Sampling begins with the first read,
/// so a cluster that is never looked at pays nothing. Not stored.
using usage_history_actor = caf::typed_actor<
  // From a route. Replies {"samples": [...]}, the oldest first.
  caf::replies_to<caf::get_atom>::with<std::string>,
  // INTERNAL: time for a sample.
  caf::reacts_to<caf::tick_atom>>;

usage_history_actor spawn_usage_history(caf::actor_system& system,
                                        master_actor master);

} // namespace agora::web
