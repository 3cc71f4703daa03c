// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_host.hpp"

#include <filesystem>

namespace agora {

// What images expect because Docker does it. `image` is a directory of the
// image cache.

/// Adds the image's Volumes to a plan that has the task's volumes. They exist,
/// and are writable in a read-only root. It does no I/O.
void add_image_volumes(const image_defaults& defaults, isolation_spec& spec);

/// Whether it has no WorkingDir, and runs a command of its own that names a
/// file relative to /, as `java -jar app.jar`. That would fail in the sandbox.
/// With Docker's defaults, any command counts.
bool starts_in_root(const container_start& what,
                    const std::filesystem::path& image,
                    const image_defaults& defaults);

/// Gives each persistent volume of root the group of the image's directory that
/// it covers. The server can then enter it after its entrypoint has dropped
/// root. With Docker's defaults, an empty volume gets a copy of that directory.
/// After a rollback, the volume of a bind gets its earlier files back.
/// @returns errc::io_failed.
status adapt_volumes(const container_start& what,
                     const std::filesystem::path& image,
                     const std::filesystem::path& work_dir);

/// Whether `mount` has all of the volume `tag`, at an absolute path.
bool mounts_whole_volume(const volume_option& mount, const resource_tag& tag);

/// The VOLUMEs whose data goes to the overlay.
std::vector<std::string> unmounted_volumes(const container_options& options,
                                           const image_defaults& defaults);

/// The first of those, if the container must not start with any.
std::vector<std::string> unkept_volumes(const container_options& options,
                                        const std::filesystem::path& image,
                                        const image_defaults& defaults);

/// Gives a container with DockerRules the variables that Docker sets.
void use_docker_variables(provisioned_container& made);

/// The directories of the volumes at DockerRules.watched_paths.
std::vector<std::filesystem::path>
watched_volumes(const container_start& what,
                const std::filesystem::path& work_dir);

} // namespace agora
