// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/authorization.hpp"

#include <filesystem>
#include <vector>

namespace agora::web {

/// The objects that one token has pushed to one project through this master.
/// Tokens share none, so nobody can release, and thereby read, the sources of
/// another. Its loss costs a full push.
class push_cache {
public:
  /// @param root Has all caches of this master.
  push_cache(const std::filesystem::path& root, const principal_ptr& who,
             const std::string& project);

  [[nodiscard]] const std::filesystem::path& directory() const {
    return directory_;
  }

  /// Those whose whole history it has.
  [[nodiscard]] std::vector<std::string> commits() const;

  /// Before a push.
  void open() const;

  /// After a push: removes the caches that exceed a limit, the oldest first.
  void trim_all() const;

private:
  std::filesystem::path directory_;
};

} // namespace agora::web
