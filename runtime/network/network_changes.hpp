// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/network/agent.pb.h"

#include <map>
#include <optional>
#include <string>

// What lets the leader send an agent only what it lacks.

namespace agora::network {

/// A Service with `is_change`. Nothing if more than instances have changed.
/// @pre Both have their instances by address.
std::optional<Service> change_between(const Service& before,
                                      const Service& after);

Service apply_change(const Service& before, const Service& change);

/// Equal for equal tables of nodes.
std::string
nodes_digest(const std::map<std::string, cluster::NetworkNode>& nodes);

} // namespace agora::network
