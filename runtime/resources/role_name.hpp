// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string_view>

namespace agora {

/// Fails with invalid_argument unless `role` is "*" or a path such as
/// "eng/search". Frameworks of older versions may have stored other names; the
/// functions below take those too.
status check_role_path(std::string_view role);

/// Appended to a managed framework's role, it begins that of its scheduler.
inline constexpr std::string_view scheduler_role_mark = "/_scheduler";

inline bool is_scheduler_role(std::string_view role) {
  return role.find(scheduler_role_mark) != std::string_view::npos;
}

/// "eng" for "eng/search"; empty for a top-level role.
inline std::string_view parent_role(std::string_view role) {
  auto slash = role.rfind('/');
  return role.substr(0, slash == std::string_view::npos ? 0 : slash);
}

/// Whether `role` is `ancestor` or lies below it. The empty name is the root.
inline bool is_within_role(std::string_view role, std::string_view ancestor) {
  return ancestor.empty()
         || (role.starts_with(ancestor)
             && (role.size() == ancestor.size()
                 || role[ancestor.size()] == '/'));
}

} // namespace agora
