// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/address_change.hpp"

#include "runtime/node/node_program.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

namespace agora::setup {

namespace {

/// Of RFC 1918, 6598 or 4193.
bool is_site_address(const std::string& address) {
  std::array<uint8_t, sizeof(in6_addr)> bytes{};
  if (::inet_pton(AF_INET, address.c_str(), bytes.data()) != 1)
    return ::inet_pton(AF_INET6, address.c_str(), bytes.data()) == 1
           && (bytes[0] & 0xfe) == 0xfc;
  return bytes[0] == 10 || (bytes[0] == 172 && (bytes[1] & 0xf0) == 16)
         || (bytes[0] == 192 && bytes[1] == 168)
         || (bytes[0] == 100 && (bytes[1] & 0xc0) == 64);
}

bool is_former_address(const std::string& host, const machine_record& record) {
  return std::ranges::count(record.former_addresses, host) > 0;
}

} // namespace

status check_address_change(const std::string& before, const std::string& after,
                            bool is_named) {
  // The log never replaces a master's address with one of loopback.
  if (is_loopback(after) && !is_loopback(before))
    return fail(errc::invalid_config, "this machine cannot move from " + before
                                        + " to a loopback address");
  // While the private interface is down, as early in a boot, the public address
  // is the only one. The nodes must not move there by themselves.
  if (!is_named && is_site_address(before) != is_site_address(after))
    return fail(errc::invalid_config,
                "this machine no longer has its address " + before
                  + "; bring that interface up, or add --address " + after
                  + " if the cluster is to use that one");
  return {};
}

machine_record with_address(machine_record record, const std::string& address) {
  // After an interrupted adoption, the files may have any of these.
  record.former_addresses.push_back(record.address);
  std::erase(record.former_addresses, address);
  record.address = address;
  if (record.is_server)
    for (auto& master : record.masters)
      master = moved_address(master, record);
  return record;
}

node_address moved_address(node_address address, const machine_record& record) {
  if (is_former_address(address.host, record))
    address.host = record.address;
  return address;
}

void move_settings(setting_map& values, const machine_record& record) {
  for (auto& [name, value] : values) {
    if (name == "service-host" && is_former_address(value, record))
      value = record.address;
    // A server may have taken the former address of a worker.
    if (!name.ends_with("listen") && name != "advertise"
        && !(name == "master" && record.is_server))
      continue;
    auto before = parse_addresses(value);
    if (!before)
      continue;
    std::vector<node_address> after;
    for (const auto& one : *before)
      after.push_back(moved_address(one, record));
    if (after != *before)
      value = address_list(after);
  }
}

} // namespace agora::setup
