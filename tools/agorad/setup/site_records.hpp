// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/wall_clock.hpp"

#include <set>
#include <string>
#include <string_view>

namespace agora::setup {

/// Removes the old machines' addresses from a backup's records, before any
/// master sees them. A copy has the original's keys, so the original would obey
/// a request that the copy sent there. Agents are marked gone through the log.
struct site_records {
  wall_time now;
  bool keeps_external_volumes = false;
  /// How many it has seen.
  size_t external_volumes = 0;
  std::set<std::string> service_frameworks = {};

  /// As restored_master::edit.
  bool operator()(std::string_view key, std::string& value);
};

} // namespace agora::setup
