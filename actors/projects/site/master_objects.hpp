// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_object.hpp"
#include "runtime/resources/quantities.hpp"

#include "agora/session/tool.pb.h"

#include <map>
#include <set>

// The part of a site that the masters hold: weights, quota and task policies.

namespace agora {

struct master_facts {
  session::RoleList roles;
  /// Empty in a tenant's site.
  std::vector<session::TaskPolicy> policies;
  /// Each is a role and a name.
  std::set<std::pair<std::string, std::string>> secrets;
  /// By the tenant's path.
  std::map<std::string, std::string> tenant_roles;
  /// The role of the tenant whose site it is. The site has the roles below it.
  std::string scope;
  session::VolumeList volumes;
  quantities capacity;
  bool is_secure = false;
  bool keeps_secrets = false;
};

/// The policies, and the roles that have a weight or a quota. Those of tenants
/// and of schedulers follow from their own definitions, and are left out.
site_objects master_objects(const master_facts& facts);

/// One role, policy or volume that differs.
struct master_edit {
  site_object object;
  /// An object_change.
  json_value change;
  std::vector<session::ToolRequest> requests;
};

struct master_plan {
  std::vector<master_edit> edits;
  std::vector<std::string> errors;
};

/// Validates and compares the roles and policies among `wanted`. It checks the
/// quota as it will be in the end, which the masters' own dry run cannot.
/// @param tenants The edits of tenants, by their roles.
master_plan plan_masters(const site_objects& wanted,
                         const std::map<std::string, site_object>& tenants,
                         const master_facts& facts, bool prune, bool force);

} // namespace agora
