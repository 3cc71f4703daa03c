// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/task_sockets.hpp"

#include "actors/agent/network/socket_address.hpp"
#include "runtime/process/host_sockets.hpp"
#include "runtime/process/network_namespace.hpp"

namespace agora::network {

bool has_inbound_connection(const std::filesystem::path& space) {
  result<bool> has_clients = false;
  run_within(space, [&] {
    has_clients = has_tcp_clients();
  });
  return !has_clients || *has_clients;
}

std::string try_connection(const std::filesystem::path& space, ipv4 address,
                           uint16_t port) {
  std::string problem = "the client's task has ended";
  run_within(space, [&] {
    const unique_fd client{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    const timeval timeout{2, 0};
    const socket_address to{address, port};
    if (client
        && ::setsockopt(client.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout,
                        sizeof timeout)
             == 0
        && ::connect(client.get(), to.get(), to.size()) == 0)
      problem.clear();
    else
      problem = std::generic_category().message(errno == EINPROGRESS ? ETIMEDOUT
                                                                     : errno);
  });
  return problem;
}

} // namespace agora::network
