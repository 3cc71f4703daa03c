// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_limits.hpp"

#include <string>

namespace agora {

/// Twelve digits of the commit that was built, or "unknown".
const char* source_commit();

/// Its time in seconds since the Unix epoch, which orders builds; or empty.
const char* source_commit_time();

/// "agorad 0.25.0 (commit 0123456789ab, cluster version 25)".
inline std::string full_version(const std::string& program) {
  return program + " " AGORA_VERSION " (commit " + source_commit()
         + ", cluster version " + std::to_string(cluster_version) + ")";
}

/// For own_software().
inline std::string dated_version(const std::string& program) {
  return full_version(program) + " committed " + source_commit_time();
}

} // namespace agora
