// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/isolation/cni_attachments.hpp"
#include "runtime/validation/container_options.hpp"

#include <string>

namespace agora {

/// The address that a container's hostname stands for; empty if it has none.
std::string first_address(const std::vector<network_attachment>& networks);

/// Takes each DNS setting that the task leaves open from the first network that
/// has it.
container_options
with_network_dns(container_options options,
                 const std::vector<network_attachment>& networks);

/// A container's /etc/hosts.
/// @param host The host's file.
/// @param address Its own; or empty.
std::string hosts_file(const std::string& host,
                       const container_options& options,
                       const std::string& hostname, const std::string& address);

/// A container's /etc/resolv.conf. In a network of its own, it cannot reach
/// name servers on the host's loopback.
std::string resolver_file(const std::string& host,
                          const container_options& options);

/// Whether the container sees the host's /etc, and needs the cluster network's
/// resolver.
bool needs_own_etc(const container_options& options);

/// The host's nsswitch.conf, without services such as systemd-resolved, which
/// lack the cluster network's names.
std::string switch_file(const std::string& host);

/// The host's resolv.conf. Off the host's network, that with the servers behind
/// systemd-resolved, whose own address is on loopback.
std::string host_resolver(const container_options& options);

/// Whether that file has a server for the bridge, which has only IPv4.
bool reaches_name_server(const std::string& host);

} // namespace agora
