// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

namespace agora {

/// An owner moves an app by deleting it, and restoring it under another id.
/// Nobody else can tell that from a deletion for good. So for this long, an
/// owned app is not forgotten, and its data is not purged.
inline constexpr std::chrono::minutes moving_volumes_hold{30};

/// @param what The app or the volume.
inline std::string held_for_owner(const std::string& what,
                                  const std::string& owner) {
  return "the framework " + owner + " may still be moving " + what
         + ", so nothing was changed; try again "
         + std::to_string(moving_volumes_hold.count())
         + " minutes after that app's end";
}

} // namespace agora
