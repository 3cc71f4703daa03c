// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/validation/container_options.hpp"

#include <string>

namespace agora {

/// A container's /etc/hosts.
/// @param host The host's file.
/// @param address On the bridge; or empty.
std::string hosts_file(const std::string& host,
                       const container_options& options,
                       const std::string& hostname, const std::string& address);

/// A container's /etc/resolv.conf. In a network of its own, it cannot reach
/// name servers on the host's loopback.
std::string resolver_file(const std::string& host,
                          const container_options& options);

} // namespace agora
