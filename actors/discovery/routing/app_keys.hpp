// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

// Turns an app's keys `http` and `publish` into routes. It checks them again,
// because a tenant's scheduler is not trusted.

namespace agora::discovery {

/// Adds the key `http` to a route that has its hosts.
/// @returns errc::invalid_argument, naming the key.
status add_http_key(const catalog::Definition& app, route& into);

/// 0 if the app has no valid one.
uint32_t timeout_of(const catalog::Definition& app);

void add_public_ports(const catalog::Definition::Port& port, route& into);

} // namespace agora::discovery
