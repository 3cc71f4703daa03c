// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/sandbox_directory.hpp"

#include <sys/stat.h>

namespace agora::shim {

namespace {

// NOLINTNEXTLINE(misc-no-recursion): once for each missing parent.
bool make_with_parents(const std::string& path, mode_t mode) {
  // The agent removes empty parents, and may do so between two of these calls.
  constexpr int attempts = 5;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    // A default ACL or a set-group-id parent would give it another mode.
    if (mkdir(path.c_str(), mode) == 0 && chmod(path.c_str(), mode) == 0)
      return true;
    auto slash = path.rfind('/');
    if (errno != ENOENT || slash == std::string::npos)
      return errno == EEXIST;
    // Tasks of all users must get through to their own sandboxes.
    if (!make_with_parents(path.substr(0, slash), 0755))
      return false;
  }
  errno = ENOENT;
  return false;
}

} // namespace

bool make_sandbox(const spec_view& spec, start_failure& failure) {
  const auto& user = *spec.header;
  auto is_ours
    = user.switch_user == 0 || (user.uid == 0 && user.gid == getegid());
  return (make_with_parents(spec.sandbox, 0750)
          && (is_ours || lchown(spec.sandbox, user.uid, user.gid) == 0))
         || failure.set(start_step::enter_sandbox, spec.sandbox);
}

} // namespace agora::shim
