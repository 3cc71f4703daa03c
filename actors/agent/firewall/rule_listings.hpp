// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/foreign_rules.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::firewall {

/// Reads the output of `iptables -S`.
foreign_table parse_iptables(const std::string& listing, bool is_ipv6 = false);

/// The ports that `iptables -t nat -S` forwards for strangers.
std::set<transport_port> forwarded_ports(const std::string& listing);

/// Reads the output of `nft --json list table`.
foreign_table parse_nftables(const json_value& listing);

} // namespace agora::firewall
