// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace agora::network {

inline bool is_ipv6(const std::string& numeric) {
  return numeric.find(':') != std::string::npos;
}

/// Whether the internet routes this numeric address. False for any other text.
bool is_public_address(const std::string& address);

bool is_public_ipv4(uint32_t address);

struct link_address {
  std::string link;
  std::string address;
};

/// Those of the machine's links that are up.
std::vector<link_address> link_addresses();

/// The numeric addresses of a host. May block.
std::vector<std::string> addresses_of(const std::string& host);

} // namespace agora::network
