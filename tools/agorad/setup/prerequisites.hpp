// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/setup_request.hpp"

// What a machine must have before its nodes start. Each error names its remedy.

namespace agora::setup {

/// The machine's only address. Of several, a person at a terminal chooses.
result<std::string> choose_address();

/// Fails unless `address` is an IP address of this machine.
status check_own_address(const std::string& address);

/// Has each node's own parser read its settings.
status check_node_settings(const machine& planned);

/// Fails if a port is taken. Only for a machine whose nodes do not run.
status check_ports(const machine& planned);

/// Runs `agorad check`.
/// @returns its lines about missing features, or an error if no task can run.
result<std::vector<std::string>> check_machine(const machine& planned);

/// The Debian packages whose programs the nodes need and do not find.
std::vector<std::string> missing_packages(const setup_request& request);

/// Installs them by apt.
status install_packages(const std::vector<std::string>& packages);

/// Fails if a new machine could not do its work with a program that it has.
/// Of other programs that are too old, it warns.
status check_program_versions(const setup_request& request);

/// Adds the nodes' users and, for systemd, the units of a portable archive.
status provide_users_and_units(const machine& planned, bool uses_systemd);

} // namespace agora::setup
