// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/containerizer_actor.hpp"

namespace agora {

/// Of one top-level container. The oldest that has ended makes room.
inline constexpr size_t nested_containers_limit = 256;

/// Answers a tool, now or later.
caf::typed_response_promise<session::ContainerList>
answer_container_request(containerizer_ptr self,
                         const session::ContainerRequest& request);

} // namespace agora
