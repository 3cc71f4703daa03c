// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <memory>

namespace agora {

/// Ends an actor with its last copy. An actor that keeps a timer never ends by
/// itself, and its system would wait for it.
using owned_actor = std::shared_ptr<const caf::actor>;

template <class Handle>
owned_actor own_actor(const Handle& handle) {
  return {new caf::actor{caf::actor_cast<caf::actor>(handle)},
          [](const caf::actor* actor) {
            caf::anon_send_exit(*actor, caf::exit_reason::user_shutdown);
            delete actor;
          }};
}

} // namespace agora
