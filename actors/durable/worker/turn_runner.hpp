// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/actor.hpp"

#include "agora/shards/worker.pb.h"

#include <functional>

namespace agora::shards {

using actor_types = std::vector<durable::actor_type>;

Schema schema_of(const actor_types& types);

/// Runs the handlers of a batch in this thread.
/// @param is_late Asked after each turn. It ends the batch early, so that slow
///        handlers of one actor do not keep the others waiting.
/// @param done Gets each outcome before the next turn begins, so that a crash
///        is known to be that turn's.
void run_batch(const actor_types& types, const Batch& batch,
               const std::function<bool()>& is_late,
               const std::function<void(Outcome)>& done);

} // namespace agora::shards
