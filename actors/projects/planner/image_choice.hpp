// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/image_inspector.hpp"

namespace agora::compose {

using image_build = Translation::Build;

/// Which images of one `up` are built, pulled, or taken from another project.
struct image_choice {
  deployed_project& project;
  translation& site;
  std::vector<image_build> builds = {};
  /// By the id of an app or a job: what replaces its `image`. Until the build,
  /// the images that are deployed stand in for its results.
  std::map<std::string, std::string> images = {};

  /// Decides for the first translation, unless the inspector is busy
  /// afterwards.
  status choose(image_inspector& inspector);

  /// Removes the builds that were not chosen, and labels the others' services.
  /// Call it for each translation.
  void apply();

  /// Puts `images` into the definitions.
  void name_images();

  [[nodiscard]] Question::Build question() const;

  /// Takes the sender's results.
  status take(const Answer& built);

private:
  status take_released_images();
  std::optional<std::set<std::string>>
  names_to_build(image_inspector& inspector) const;
  void use_image(const image_build& build, const std::string& image);
};

} // namespace agora::compose
