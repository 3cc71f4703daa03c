// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/image_inspector.hpp"

namespace agora::compose {

// What `up` asks the cluster in order to run a project by Docker's rules.

/// On an app: its image's VOLUMEs as a JSON list, once they are known.
inline constexpr const char* image_volumes_label = "compose.imageVolumes";

/// On an app: its image, if that could not be pulled. The list above is then
/// that of the image before, or the next `up` would unmount those volumes.
inline constexpr const char* unknown_image_label = "compose.unknownImage";

/// Sets `docker_rules` in the project's options: as `wanted`, or else true.
/// Also fills in the VOLUMEs of the deployed images.
/// @returns errc::conflict if the project runs without the rules and nothing is
///          `wanted`, since either choice can lose data.
status choose_rules(deployed_project& project, std::optional<bool> wanted);

/// The scheduler's views of the project's apps; empty if it does not tell.
json_array health_of_apps(const deployed_project& project);

/// Has agents pull the images of `services`, and tells each failure.
/// @returns those that their registries do not have, or deny; nothing while the
///          inspector is busy.
std::optional<std::set<std::string>>
missing_images(deployed_project& project, image_inspector& inspector,
               const site_objects& services);

/// Has agents pull the apps' new images, and updates `image_volumes`.
/// @returns nothing while the inspector is busy; then, after a warning, the
/// apps
///          for whose images that has failed. An agent starts none of them with
///          a VOLUME that would be lost.
std::optional<std::set<std::string>> inspect_images(deployed_project& project,
                                                    image_inspector& inspector,
                                                    const site_objects& wanted);

/// A database whose new image keeps its data elsewhere would start empty.
/// @returns errc::conflict if an app would lose a volume that a VOLUME of its
///          former image has given it, unless the project is forced.
status check_volumes_stay(const deployed_project& project,
                          const site_objects& wanted);

/// The apps that have failed, and that their restart policy leaves stopped.
std::set<std::string> stopped_apps(const deployed_project& project);

} // namespace agora::compose
