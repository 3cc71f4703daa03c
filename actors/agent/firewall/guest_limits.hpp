// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_settings.hpp"

#include "agora/network/agent.pb.h"

namespace agora::firewall {

/// A chain for the machine's table, with what the machine must not forward from
/// and to its containers. Empty if it has neither containers nor a network.
std::string guest_limits_script(const rule_settings& settings,
                                const network::RuleState& state);

} // namespace agora::firewall
