// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// A task's label with the host ports that its user has not named, as
/// "31000,31007". The agent's `task-ports` says who reaches them.
inline constexpr const char* assigned_ports_label = "agora.assigned-ports";

/// In discovery's work directory: the sockets that are only for the cluster, as
/// "5432/tcp@10.0.0.1,5300/udp@::". The agent of its machine guards them. In a
/// file of release 0.24, a bare number stands for both protocols at any
/// address.
inline constexpr const char* service_sockets_file = "assigned-ports";
inline constexpr const char* dns_sockets_file = "dns-ports";

/// In the work directory of an agent with `task-ports = cluster`: who reaches
/// those sockets, one address or range a line. Discovery refuses all others by
/// itself, since the agent's rules are missing after a flush or a reboot.
inline constexpr const char* admitted_sources_file = "admitted-sources";

} // namespace agora
