// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/unique_fd.hpp"

#include <set>
#include <string>

namespace agora::firewall {

/// Refuses strangers' TCP connections to the machine's own sockets, by an eBPF
/// program at the kernel's lookup of a listener (Linux 5.9). The program is no
/// part of nftables, so it outlasts a flush, and it outlives this process.
///
/// It leaves UDP alone, since it cannot tell an answer from a request.
class listener_guard {
public:
  /// @param agent As in rule_settings.
  explicit listener_guard(const std::string& agent);

  /// Replaces the program, also that of the agent's last process. No ports
  /// remove it.
  /// @param sources The addresses and ranges that reach `ports`.
  /// @returns errc::io_failed. The ports may then have no program.
  status restrict_ports(const std::set<uint32_t>& ports,
                        const std::set<std::string>& sources);

private:
  bool attach(const unique_fd& program);

  std::string pin_;
  unique_fd link_;
  std::set<uint32_t> ports_;
  std::set<std::string> sources_;
};

/// Removes the programs that this machine's agents have left.
void remove_listener_guards();

} // namespace agora::firewall
