// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/planning/uploads.pb.h"

#include <filesystem>
#include <vector>

namespace agora::compose {

struct pushed_commit {
  std::string id;
  /// The first line of its message.
  std::string subject;
  /// It and its latest ancestors; empty from a shallow clone.
  std::vector<std::string> history;
};

/// In a master's confined child: has git add the pack to the cache, and write
/// the project's files as a clone has them. Refuses a commit whose files are in
/// other repositories.
/// @param files The upload's directory of that name.
result<pushed_commit> check_out(const planning::GitPush& push,
                                const std::filesystem::path& files);

} // namespace agora::compose
