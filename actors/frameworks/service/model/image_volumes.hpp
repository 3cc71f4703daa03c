// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/definitions.pb.h"

#include <string>

// With dockerRules, each VOLUME of an app's image becomes a persistent volume.
// Only an agent knows those paths, so the first launch brings them.

namespace agora::service {

/// Whether an instance must not start while a VOLUME has no mount. An app that
/// is meant to roll starts anyway, and gets a warning.
bool needs_image_volumes(const App& app);

/// Mounts a new persistent volume at `path`.
/// @returns false, with `app` unchanged, if it cannot have one.
bool add_image_volume(App& app, const std::string& path);

/// Carries them into a definition that does not mention them.
void inherit_image_volumes(const App& before, App& after);

} // namespace agora::service
