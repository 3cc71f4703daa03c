// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/doctor/findings.hpp"

#include <vector>

namespace agora::doctor {

/// The shell command that opens ports such as "80/tcp" to everybody.
std::string open_ports_command(Firewall::Kind kind,
                               const std::vector<std::string>& ports);

/// The one that admits the machine at "ADDRESS" to all ports.
std::string admit_machine_command(Firewall::Kind kind);

/// @param has_cut_paths Some machines do not reach each other.
void examine_firewall(const Firewall& seen, const std::string& subject,
                      bool has_cut_paths, Diagnosis& out);

} // namespace agora::doctor
