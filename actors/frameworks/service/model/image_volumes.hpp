// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/definitions.pb.h"

#include <string>
#include <vector>

// Each VOLUME of an app's image becomes a persistent volume.
// Only an agent knows those paths, so the first launch brings them.

namespace agora::service {

/// Whether an instance must not start while a VOLUME has no mount. An app that
/// is meant to roll starts anyway, and gets a warning.
bool needs_image_volumes(const App& app);

/// Whether it needs them, and can have persistent volumes.
bool gets_image_volumes(const App& app);

/// Whether its user has said that data in the image's VOLUMEs may go.
bool discards_volumes(const App& app);

/// Where add_image_volume() has mounted its volumes.
std::vector<std::string> image_volume_paths(const App& app);

/// Mounts a new persistent volume at `path`.
/// @returns false, with `app` unchanged, if it cannot have one.
bool add_image_volume(App& app, const std::string& path);

/// Carries them into a definition that does not mention them.
void inherit_image_volumes(const App& before, App& after);

} // namespace agora::service
