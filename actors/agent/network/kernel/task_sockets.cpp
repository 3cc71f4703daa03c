// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/task_sockets.hpp"

#include "actors/agent/network/kernel/netlink_socket.hpp"
#include "actors/agent/network/kernel/socket_address.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/process/host_sockets.hpp"
#include "runtime/process/network_namespace.hpp"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

namespace agora::network {

namespace {

/// @returns an errno, or 0.
int abort_connection(netlink_socket& kernel, const tracked_flow& flow) {
  inet_diag_req_v2 which{};
  which.sdiag_family = AF_INET;
  which.sdiag_protocol = IPPROTO_TCP;
  which.id.idiag_src[0] = htonl(flow.client);
  which.id.idiag_sport = htons(flow.client_port);
  which.id.idiag_dst[0] = htonl(flow.target);
  which.id.idiag_dport = htons(flow.target_port);
  std::ranges::fill(which.id.idiag_cookie, INET_DIAG_NOCOOKIE);
  // For a connection that has ended, the kernel finds a listener on its port.
  auto is_open = false;
  kernel.begin(SOCK_DIAG_BY_FAMILY, 0, which);
  auto error = kernel.send([&](const nlmsghdr& answer) {
    const auto* found
      = static_cast<const inet_diag_msg*>(mnl_nlmsg_get_payload(&answer));
    is_open = found->idiag_state != TCP_LISTEN;
    std::ranges::copy(found->id.idiag_cookie, which.id.idiag_cookie);
  });
  if (!is_open)
    return error;
  kernel.begin(SOCK_DESTROY, 0, which);
  return kernel.send();
}

} // namespace

void abort_connections(const std::filesystem::path& space,
                       const std::vector<tracked_flow>& flows) {
  auto failure = 0;
  run_within(space, [&] {
    netlink_socket kernel{NETLINK_SOCK_DIAG};
    for (const auto& flow : flows)
      if (auto error = flow.is_udp ? 0 : abort_connection(kernel, flow);
          error != 0 && error != ENOENT)
        failure = error;
  });
  if (failure != 0)
    logfmt::warn("connections to a former primary not aborted reason={}",
                 std::generic_category().message(failure));
}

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
