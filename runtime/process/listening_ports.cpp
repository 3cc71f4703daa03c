// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/listening_ports.hpp"

#include "runtime/process/host_sockets.hpp"
#include "runtime/process/network_namespace.hpp"

namespace agora {

std::optional<std::vector<tcp_listener>> listeners_of(pid_t task,
                                                      pid_t ancestor) {
  namespace fs = std::filesystem;
  auto space = fs::path{"/proc"} / std::to_string(task) / "ns/net";
  std::error_code error;
  auto network = fs::read_symlink(space, error);
  if (error)
    return std::nullopt;
  auto is_shared
    = network == fs::read_symlink("/proc/thread-self/ns/net", error);
  std::optional<std::vector<tcp_listener>> found;
  auto list = [&] {
    auto sockets = list_tcp_listeners();
    if (!sockets)
      return;
    found.emplace();
    for (const auto& one : *sockets)
      found->push_back({one.port.number,
                        one.address == "::1" || one.address.starts_with("127."),
                        one.inode});
  };
  if (is_shared)
    list();
  else
    run_within(space, list);
  if (!found || !is_shared)
    return found;
  std::set<uint64_t> inodes;
  for (const auto& one : *found)
    inodes.insert(one.inode);
  auto foreign = sockets_outside({ancestor}, std::move(inodes));
  if (!foreign)
    return std::nullopt;
  std::erase_if(*found, [&](const tcp_listener& one) {
    return foreign->contains(one.inode);
  });
  return found;
}

} // namespace agora
