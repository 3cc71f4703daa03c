// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/project_access.hpp"

namespace agora {

project_scope project_of(const session::Principal* who) {
  if (who == nullptr || who->project().empty())
    return {};
  return {who->project(), who->role()};
}

status authorize_in_project(const session::Principal* who, permission what,
                            std::string_view role) {
  auto project = project_of(who);
  if (!project)
    return authorize(who, what, role);
  if (!project.has_role(role))
    return outside_of(project);
  auto unlimited = *who;
  unlimited.clear_project();
  return authorize(&unlimited, what, who->role());
}

status outside_of(const project_scope& project) {
  return fail(
    errc::permission_denied,
    "this token is only for the project " + project.group
      + (project.tenant.empty() ? "" : " of " + project.tenant)
      + ", whose apps are " + project.group + "/NAME and whose secrets are "
      + project.group.substr(project.group.empty() ? 0 : 1) + "/NAME");
}

} // namespace agora
