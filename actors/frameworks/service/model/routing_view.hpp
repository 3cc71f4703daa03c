// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/catalog.pb.h"
#include "agora/service/state.pb.h"

#include <optional>
#include <set>

namespace agora::service {

/// Adds what balancers need of a service: its ports, keys and HAPROXY_ labels.
/// @param into Has its rule already, if there is one.
void describe_for_routing(const Spec& spec, catalog::Definition& into);

/// Adds the access rules of the version that replaces `routed`, whose instances
/// get requests before its routes are in force.
void add_next_access(const App& routed, const App& next,
                     catalog::Definition& into);

/// The indexes of the ports that the key `http` is about.
std::set<int> http_key_ports(const App& app, bool has_rule);

/// In seconds; 0 if it is unset or out of range.
uint32_t http_timeout_of(const App& app);

/// The index of the first port with a host name, or else of the first that
/// balancers listen for. Unset if they route none.
std::optional<int> main_balanced_port(const App& app);

} // namespace agora::service
