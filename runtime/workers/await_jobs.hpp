// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

namespace agora {

/// Runs `work(0)` to `work(count - 1)` as jobs of a lane with this name,
/// several at once, so that one that hangs does not hold up the others. It
/// returns when all have ended, so never call it in an actor.
/// @param meanwhile Runs on the caller's thread; may be empty.
void await_jobs(std::string lane, size_t count,
                const std::function<void(size_t)>& work,
                const std::function<void()>& meanwhile = {});

} // namespace agora
