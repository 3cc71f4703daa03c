// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/network/agent.pb.h"

#include <string>
#include <vector>

namespace agora::firewall {

/// Reads the text of a service_sockets_file. Discovery faces the public, so it
/// is not trusted: a word that is no socket is left out.
std::vector<network::RuleState::Socket> parse_sockets(const std::string& text);

} // namespace agora::firewall
