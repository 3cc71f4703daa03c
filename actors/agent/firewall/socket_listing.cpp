// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/socket_listing.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/balancer_keys.hpp"

#include <charconv>

namespace agora::firewall {

std::vector<network::RuleState::Socket> parse_sockets(const std::string& text) {
  std::vector<network::RuleState::Socket> sockets;
  for (const auto& word : split_words(text, ",")) {
    auto at = word.find('@');
    auto address = at == std::string::npos ? "::" : word.substr(at + 1);
    auto head = word.substr(0, at);
    uint16_t port = 0;
    const std::string_view protocol{
      std::from_chars(head.data(), head.data() + head.size(), port).ptr};
    if (port == 0 || address_bits(address) == 0
        || !is_token(address, ".:", address.size()))
      continue;
    for (auto is_udp : {false, true})
      if (protocol.empty() || protocol == (is_udp ? "/udp" : "/tcp")) {
        auto& socket = sockets.emplace_back();
        socket.set_port(port);
        socket.set_is_udp(is_udp);
        if (address != "::" && address != "0.0.0.0")
          socket.set_address(address);
      }
  }
  return sockets;
}

} // namespace agora::firewall
