// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/project_scope.hpp"
#include "runtime/security/authorization.hpp"

#include <utility>

// authorize() gives a project's token nothing beyond `identify`, so code that
// knows nothing of projects refuses it. Code that limits such a token to its
// group opts in through this file.

namespace agora {

/// Without a group, unless `who` is limited to a project.
project_scope project_of(const session::Principal* who);

inline project_scope project_of(const principal_ptr& who) {
  return project_of(who.get());
}

/// As authorize(), but a project's token passes if it has the level, and `role`
/// is the project's. The caller must limit it to the project's group.
status authorize_in_project(const session::Principal* who, permission what,
                            std::string_view role);

/// The errc::permission_denied for all that lies outside. It has one text, so
/// that it does not tell what exists there.
status outside_of(const project_scope& project);

/// Marks the handler of an HTTP route that limits a project's token itself.
template <class Function>
struct project_handler {
  Function run;

  template <class Call>
  auto operator()(Call& call) const {
    return run(call);
  }
};

/// @param handle A std::function.
template <class Function>
Function for_projects(Function handle) {
  return project_handler<Function>{std::move(handle)};
}

/// Whether `handle` comes from for_projects().
template <class Function>
bool serves_projects(const Function& handle) {
  return handle.template target<project_handler<Function>>() != nullptr;
}

/// The gate of a route: authorize(), or for such a handler its project's form.
template <class Function>
status authorize_route(const principal_ptr& who, permission what,
                       std::string_view role, const Function& handle) {
  return serves_projects(handle) ? authorize_in_project(who.get(), what, role)
                                 : authorize(who, what, role);
}

} // namespace agora
