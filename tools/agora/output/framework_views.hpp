// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "tools/agora/output/views.hpp"

#include <string>

namespace agora {

// Frameworks as a tree, and tenants.

inline bool is_tenant(const session::FrameworkSummary& framework) {
  return framework.lineage().declaration().has_tenancy();
}

/// Whether it serves apps and a catalog.
bool is_service_framework(const session::FrameworkSummary& framework);

/// Its path if it is managed, and otherwise its name.
const std::string& name_of(const session::FrameworkSummary& framework);

/// "starting" for a managed framework that has never subscribed.
std::string subscription_state(const session::FrameworkSummary& framework);

/// The framework with the id `top`, and all below it.
session::FrameworkList subtree_of(const session::FrameworkList& all,
                                  const std::string& top);

/// Each framework below its parent. What it uses includes its scheduler and all
/// frameworks below it.
std::string tree_view(const session::FrameworkList& list,
                      const view_style& style);

/// The same for programs: {"frameworks": [...]}, each with its "children".
json_value tree_json(const session::FrameworkList& list);

/// A tenant for programs, with what its role consumes.
json_value tenant_json(const session::FrameworkSummary& tenant,
                       const session::RoleList& roles);

/// `tenants` are as tenant_json makes them.
std::string tenants_view(const json_value& tenants, const view_style& style);
std::string tenant_view(const json_value& tenant);

} // namespace agora
