// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/compose/translation.pb.h"

#include <string>

namespace agora::simulation {

/// One state of the files of the project "shop". It has a built app with a
/// bind, an app with a volume, a migration and a scheduled job. Each command is
/// a verb and the version, and each process gets the secret as $PASSWORD.
struct shop_sources {
  /// A number, which is higher for later sources.
  std::string version;
  std::string password;
  /// The id of the bind's volume.
  std::string bind;

  [[nodiscard]] std::string built_image() const;

  [[nodiscard]] compose::Translation translate() const;
};

inline constexpr const char* shop_database = "/shop/db";

} // namespace agora::simulation
