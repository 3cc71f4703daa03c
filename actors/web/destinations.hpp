// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/forwarder.hpp"
#include "actors/web/master_routes.hpp"

// Where a master forwards to, and with which credential. A client names an id,
// never an address. Its token goes to masters only; all others get a ticket.

namespace agora::web {

/// The role that access to the framework goes by; empty for the cluster.
std::string role_of(const session::FrameworkSummary& framework);

/// A tenant, or a framework with the key of `agorad services`. Names and labels
/// prove nothing.
bool serves_apps(const session::FrameworkSummary& framework);

/// For the path FRAMEWORK/v2/... or FRAMEWORK/agora/... The ticket is limited
/// to the framework's own role, so its scheduler gains no permission.
/// A durable scheduler is asked only for its explanation.
/// @returns errc::not_found, also for a framework that the client may not see;
///          errc::unreachable.
result<proxy_destination> services_destination(master_reader& reader,
                                               const exchange& asked);

/// The same for the path v2/... or agora/... of the caller's own scheduler, and
/// for tenants/TENANT/v2/... and tenants/TENANT/agora/...
result<proxy_destination> own_services_destination(master_reader& reader,
                                                   const exchange& asked);

/// For the path AGENT/containers or AGENT/files/... Only that agent accepts the
/// ticket.
/// @returns errc::not_found, errc::unreachable.
result<proxy_destination> agent_destination(master_reader& reader,
                                            const exchange& asked);

/// The same for any path that begins with AGENT.
result<proxy_destination> locate_agent(master_reader& reader,
                                       const exchange& asked);

/// For a request that this master cannot answer, because it does not lead.
/// @returns errc::unreachable.
result<proxy_destination> leader_destination(const master_handles& node,
                                             const exchange& asked);

/// Of the reader's principal, and good only within the framework's role.
result<std::string> ticket_for(master_reader& reader,
                               const session::FrameworkSummary& framework,
                               bool only_views = false);

} // namespace agora::web
