// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/machine_addresses.hpp"
#include "runtime/process/host_sockets.hpp"

#include <map>
#include <optional>

// The machine's own firewall, as far as Agora must understand it. No I/O.

namespace agora::firewall {

struct foreign_rule {
  enum class action : uint8_t { none, accept, refuse, back, jump, go };

  action verdict = action::none;
  /// The chain of `jump` and `go`.
  std::string target;

  /// An empty list admits any. A link may end with a wildcard.
  std::vector<std::string> protocols;
  std::vector<std::pair<uint32_t, uint32_t>> ports;
  std::vector<std::string> links;
  /// It does not apply to a stranger's first packet.
  bool is_narrow = false;
  /// It has a condition that is not understood.
  bool is_unsure = false;
  /// As "10.0.0.0/24"; empty unless it names one.
  std::string source;

  std::string comment;
  /// What deletes it: the handle of nftables, or the words of `iptables -S`.
  std::string handle;

  bool is_unconditional() const {
    return protocols.empty() && ports.empty() && links.empty() && !is_narrow
           && !is_unsure;
  }
};

struct foreign_chain {
  /// "input" or "forward"; empty for any other chain.
  std::string hook;
  bool drops_by_policy = false;
  std::vector<foreign_rule> rules;
};

/// A packet must pass each table.
struct foreign_table {
  /// As "inet filter". Empty for the filter tables of iptables and ip6tables.
  std::string name;
  bool has_ipv4 = true;
  bool has_ipv6 = false;
  std::map<std::string, foreign_chain> chains = {};
};

/// The index at which a chain refuses all that is left, which is its size if
/// its policy does that. Nothing if it lets the rest pass.
std::optional<size_t> closing_point(const foreign_table& table,
                                    const foreign_chain& chain);

/// Whether a stranger's first packet may reach a socket. In doubt, it does.
bool admits_stranger(const foreign_table& table,
                     const network::link_address& at, transport_port port);

bool admits_stranger(const std::vector<foreign_table>& tables,
                     const network::link_address& at, transport_port port);

} // namespace agora::firewall
