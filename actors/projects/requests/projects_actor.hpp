// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/requests/request_book.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/typed_actor.hpp>

#include <atomic>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::compose::request_call)

namespace agora::compose {

/// PROJECTS: prepares releases and removes projects. Each master has one, and
/// only the leader's gets requests. Its steps are jobs, and a tenant whose
/// scheduler hangs delays no other.
using projects_actor = caf::typed_actor<
  // From the HTTP routes. It answers through the call's `reply`.
  caf::reacts_to<request_call>,
  // INTERNAL: something may be due.
  caf::reacts_to<caf::tick_atom>>;

/// @param open Gets the number of open requests.
projects_actor spawn_projects(caf::actor_system& system,
                              std::shared_ptr<std::atomic<size_t>> open);

} // namespace agora::compose
