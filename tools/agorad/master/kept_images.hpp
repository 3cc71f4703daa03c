// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/setting_values.hpp"
#include "runtime/workers/owned_actor.hpp"

#include <chrono>
#include <filesystem>
#include <memory>

namespace agora {

class cluster_authority;
class command;

namespace mesos {
class router;
struct master_handles;
} // namespace mesos

struct kept_images_flags {
  byte_size space{uint64_t{100} << 30};
  std::chrono::seconds lifetime = std::chrono::hours{1};
};

void add_kept_images_options(command& cmd, kept_images_flags& flags);

/// Gives a master its store of images, with the routes and the actor.
/// @param authority Null without security.
owned_actor keep_images(const kept_images_flags& flags,
                        const std::filesystem::path& work_dir,
                        const std::shared_ptr<cluster_authority>& authority,
                        mesos::router& routes, mesos::master_handles& node);

} // namespace agora
