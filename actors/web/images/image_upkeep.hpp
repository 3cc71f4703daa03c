// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/images/image_keeper.hpp"
#include "runtime/workers/owned_actor.hpp"

namespace agora::web {

/// IMAGE UPKEEP: has a keeper collect and mend its images from time to time.
owned_actor spawn_image_upkeep(caf::actor_system& system,
                               std::shared_ptr<image_keeper> keeper);

} // namespace agora::web
