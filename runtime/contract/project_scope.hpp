// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string>
#include <string_view>

namespace agora {

/// What belongs to a project: one group of apps and jobs, of the root or of one
/// tenant. It goes by names alone, so that masters, agents and schedulers agree
/// without asking each other. A scope without a group has everything.
struct project_scope {
  /// As in "/shop".
  std::string group = {};
  /// The role of its tenant; empty for the root.
  std::string tenant = {};

  explicit operator bool() const {
    return !group.empty();
  }

  /// Whether an app, a job or a named volume lies below the group. An app with
  /// the group's own id does not.
  bool contains(std::string_view id) const;

  bool contains_group(std::string_view id) const {
    return id == group || contains(id);
  }

  /// The roles below its tenant's are not the project's: they may be other
  /// tenants, with a group of the same name. The root's project has the empty
  /// role, "*", and the role of the root's volumes.
  bool has_role(std::string_view role) const;

  /// @param name With or without the first slash.
  bool has_secret(std::string_view name) const;

  /// Whether its token may set that secret, or give it to a task.
  /// @param name It may have a version, or be a template.
  bool may_use_secret(std::string_view name) const;

  bool has_volume(std::string_view role, std::string_view persistence_id) const;

  /// Only for a task of a framework whose scope passes has_role(). A project's
  /// token can run no framework, so it cannot choose such an id freely.
  bool has_task(std::string_view id) const;
};

/// @returns errc::invalid_argument unless `group` can be a project.
status validate_project(std::string_view group);

} // namespace agora
