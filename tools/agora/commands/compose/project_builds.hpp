// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/deployed_project.hpp"

namespace agora::compose {

/// The builds of one `up`: in the cluster or, with --registry, on this machine.
struct project_builds {
  const model& source;
  const project_flags& flags;
  deployed_project& project;
  translation& site;
  /// By the id of an app or a job: what replaces its `image`.
  std::map<std::string, std::string>& images;

  /// Removes the requests that will not be built from `site`, and labels the
  /// others' services. Call it for each translation; the first one decides.
  /// Until the build, the images that are deployed stand in for its results.
  status assume();

  /// Fills in `images`, and loads the project again if it has built any.
  status build();

private:
  status take_released_images();
  [[nodiscard]] std::set<std::string> names_to_build() const;
  void choose_images();
  void use_image(const image_request& request, const std::string& image);
  status build_for_registry();
};

/// Applies --domain to the model. Without the flag, a service keeps the domain
/// that an earlier one has given it, so that a plain `up` ends no site.
status apply_domains(model& source, const deployed_project& project,
                     std::vector<std::string> flags);

} // namespace agora::compose
