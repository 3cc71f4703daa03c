// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/session/listings.pb.h"
#include "agora/session/sharing.pb.h"

#include <string>

namespace agora::doctor {

/// A volume or a disk gets a warning once this fraction of it is used.
inline constexpr double nearly_full = 0.8;

/// What the master's list tells about a volume, without its scheduler.
struct volume_facts {
  explicit volume_facts(const session::VolumeList::Volume& one);

  /// The framework that has reserved it, or else the tenant that has its role.
  /// Null if there is none.
  const session::FrameworkSummary*
  owner_in(const session::FrameworkList& all) const;

  /// The persistence id.
  std::string id;
  std::string role;
  /// Of a resident app's volume, as "/shop/db"; otherwise empty.
  std::string app;
  /// Of a shared volume, as "/shop/data"; otherwise empty.
  std::string name;
  /// The id of the service framework that has reserved it, if one has.
  std::string framework;
  double size_mib = 0;
  /// Its data as a fraction of its size; 0 if that is not known. It is also 0
  /// on a mount disk, whose file system may have outgrown the declared size.
  double fill = 0;
};

/// " --tenant PATH" or " --services NAME", for a command to reach the
/// framework's scheduler. Empty for null, and for the default framework.
std::string flag_to_reach(const session::FrameworkSummary* framework);

} // namespace agora::doctor
