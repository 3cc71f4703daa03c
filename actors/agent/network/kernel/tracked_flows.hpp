// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/address_plan.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

// The kernel's connection tracking. These calls block, and log their failures:
// the network works without them.

namespace agora::network {

struct tracked_flow {
  ipv4 client = 0;
  /// The source of the replies: the instance, if the client has named a
  /// service.
  ipv4 server = 0;
  bool is_udp = false;
  /// A TCP connection whose SYN has no answer yet.
  bool is_unanswered = false;
  bool has_translated_target = false;

  /// These three name it to the kernel, in the kernel's encoding.
  std::string tuple = {};
  std::optional<uint16_t> zone = {};
  std::optional<uint32_t> id = {};

  /// As the client's socket has them, before any translation.
  uint16_t client_port = 0;
  ipv4 target = 0;
  uint16_t target_port = 0;
};

/// Each call walks the whole table of the machine, which takes milliseconds
/// even if it is empty.
std::vector<tracked_flow>
list_flows(const std::function<bool(const tracked_flow&)>& is_wanted);

/// The next packet of each is judged and translated anew.
void forget_flows(const std::vector<tracked_flow>& flows);

/// Forgets all flows from and to such addresses, in one walk.
/// @returns errc::io_failed if some may be left.
status forget_flows_of(const std::function<bool(ipv4)>& is_stale);

} // namespace agora::network
