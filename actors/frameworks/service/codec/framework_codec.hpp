// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/resources/ranges.hpp"

#include "agora/service/catalog.pb.h"
#include "agora/service/state.pb.h"
#include "agora/v1/nesting.pb.h"

#include <string>

namespace agora::service {

// What makes an app the scheduler of a managed framework.

inline bool is_framework(const App& app) {
  return app.has_failover();
}

/// Gives the definition of a framework the defaults in which it differs from
/// an app's. Does nothing to that of an app.
void set_framework_defaults(json_value& definition);

/// Makes it the definition of a tenant, whose scheduler runs `command`.
void set_tenant_defaults(json_value& definition,
                         const std::vector<std::string>& command);

void validate_framework(const App& app, const std::string& path,
                        findings& found);

/// What the master is told of the framework.
v1::ChildFramework declaration_of(const App& app);

/// Reads "12000-12099,12500", or "none".
/// @returns errc::invalid_argument.
result<ranges> parse_service_ports(std::string_view text);
std::string service_ports_text(const ranges& ports);

/// Empty for an app that is no tenant.
ranges service_ports_of(const App& app);

/// The same, for the catalog.
catalog::Tenants::Ports listed_service_ports(const App& app);

/// Gives `definition` the `failover` and `tenant` of `current`, unless it has
/// its own.
void keep_framework_keys(const App& current, json_value& definition);

} // namespace agora::service
