// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/agent_options.hpp"
#include "actors/agent_messages.hpp"
#include "runtime/base/wall_clock.hpp"

#include <filesystem>
#include <set>
#include <vector>

namespace agora {

/// Which sandboxes go now: those that are too old, and on a full disk the
/// others too, oldest first.
/// @param in_use The last path elements of the sandboxes that must stay.
sandbox_remove
sandboxes_to_remove(sandbox_inventory inventory,
                    const std::set<std::filesystem::path>& in_use,
                    const sandbox_gc_settings& settings, wall_time now);

} // namespace agora
