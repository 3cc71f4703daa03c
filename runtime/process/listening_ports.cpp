// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/listening_ports.hpp"

#include "runtime/base/words.hpp"
#include "runtime/process/host_sockets.hpp"

#include <netinet/tcp.h>

#include <filesystem>
#include <fstream>

namespace agora {

namespace {

/// The kernel prints each four bytes as a little-endian number.
bool is_loopback_in_proc(const std::string& address) {
  constexpr size_t ipv4_digits = 8;
  return address == "00000000000000000000000001000000"
         || (address.ends_with("7F")
             && (address.size() == ipv4_digits
                 || address.starts_with("0000000000000000FFFF0000")));
}

} // namespace

std::vector<tcp_listener> parse_tcp_listeners(std::istream& table) {
  enum field : uint8_t { address = 1, port, state = 5, inode = 13 };
  std::vector<tcp_listener> found;
  std::string line;
  std::getline(table, line);
  while (std::getline(table, line)) {
    auto fields = split_words(line, " :");
    // Listeners come first, so a busy server's connections are never read.
    if (fields.size() <= inode
        || std::strtol(fields[state].c_str(), nullptr, 16) != TCP_LISTEN)
      break;
    found.push_back(
      {static_cast<uint16_t>(std::strtoul(fields[port].c_str(), nullptr, 16)),
       is_loopback_in_proc(fields[address]),
       std::strtoull(fields[inode].c_str(), nullptr, 10)});
  }
  return found;
}

std::optional<std::vector<tcp_listener>> listeners_of(pid_t task,
                                                      pid_t ancestor) {
  namespace fs = std::filesystem;
  auto process = fs::path{"/proc"} / std::to_string(task);
  std::error_code error;
  auto network = fs::read_symlink(process / "ns/net", error);
  std::ifstream ipv4{process / "net/tcp"};
  std::ifstream ipv6{process / "net/tcp6"};
  if (error || !ipv4)
    return std::nullopt;
  auto found = parse_tcp_listeners(ipv4);
  for (const auto& one : parse_tcp_listeners(ipv6))
    found.push_back(one);
  if (network != fs::read_symlink("/proc/thread-self/ns/net", error))
    return found;
  std::set<uint64_t> inodes;
  for (const auto& one : found)
    inodes.insert(one.inode);
  auto foreign = sockets_outside({ancestor}, std::move(inodes));
  if (!foreign)
    return std::nullopt;
  std::erase_if(found, [&](const tcp_listener& one) {
    return foreign->contains(one.inode);
  });
  return found;
}

} // namespace agora
