// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace agora::discovery {

/// Asks whether a process runs, in any protocol and without sending a byte: it
/// connects and closes its own side. The kernel accepts connections for a
/// frozen process, but only a running one closes the other side.
struct probe {
  uint64_t id = 0;
  /// An IP address.
  std::string address;
  /// They are tried together, and the best outcome counts.
  std::vector<uint16_t> ports;
  /// For the connection, and again for the answer.
  std::chrono::milliseconds timeout{};
  /// If set, it sends this HTTP request instead, and reads the status.
  std::string request = {};
};

/// From best to worst.
enum class probe_outcome : uint8_t {
  answered,
  /// Not tried yet, or this machine had no socket for it.
  unknown,
  /// The connection was accepted, and nothing followed.
  hung,
  refused,
  no_connection,
};

struct probe_result {
  uint64_t id = 0;
  probe_outcome outcome = probe_outcome::unknown;
  /// Of the answer to a request; 0 if none came, or it was not HTTP.
  uint32_t status = 0;
};

} // namespace agora::discovery
