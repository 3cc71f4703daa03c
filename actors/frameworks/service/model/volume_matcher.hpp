// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"

#include "agora/service/state.pb.h"

#include <optional>

namespace agora::service {

/// Where an app mounts a persistent volume, or else the volume's name.
std::string volume_path_of(const Spec& spec, int index);

/// For each persistent volume of one definition, its index in another.
using volume_matches = std::vector<std::optional<int>>;

/// Finds the volumes of `before` in `after`, by their names or their paths. If
/// one is left over on each side, its path has changed. It is an error if names
/// and paths disagree, because a guess could give a database another's files.
/// @param settled So many volumes are known to have kept their index.
volume_matches match_volumes(const Spec& before, const Spec& after, int settled,
                             findings& found);

} // namespace agora::service
