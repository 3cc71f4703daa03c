// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/routing/app_routes.hpp"
#include "actors/discovery/routing/claim_table.hpp"
#include "actors/discovery/routing/shared_name.hpp"

#include <optional>

namespace agora::discovery {

// The keys of claims are stored, so their wording must stay.

struct wanted_claims {
  /// An app is left out unless it gets all of these.
  claims required;
  claims all;
  /// A claim that two of its own ports make.
  std::string doubled;
};

wanted_claims claims_of(const catalog::Service& service,
                        const app_routes& routes, const std::string& pool_name);

std::string backend_name(const std::string& pool_name, int index);

std::string port_claim(uint16_t port, bool is_udp = false);

/// The reverse; 0 for any other claim.
uint16_t claimed_port(std::string_view key);

/// Whether a claim stands for one rule in a proxy.
bool is_route_claim(const std::string& key);

/// The host, path or certificate that a claim is about, if any.
std::optional<shared_name> claimed_name(std::string_view key);

} // namespace agora::discovery
