// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/socket_owner.hpp"

#include "runtime/process/unique_fd.hpp"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>

#include <array>
#include <cstring>
#include <fstream>
#include <iomanip>
#include <sstream>

namespace agora {

namespace {

/// An end of a connection, in network byte order. IPv4 is mapped into IPv6.
struct socket_end {
  std::array<uint32_t, 4> address{};
  uint16_t port = 0;
};

std::optional<socket_end> end_of(int socket, decltype(&::getsockname) ask) {
  sockaddr_in6 name{};
  socklen_t size = sizeof name;
  if (ask(socket, reinterpret_cast<sockaddr*>(&name), &size) != 0)
    return std::nullopt;
  socket_end end{.port = name.sin6_port};
  if (name.sin6_family == AF_INET6) {
    std::memcpy(end.address.data(), &name.sin6_addr, sizeof name.sin6_addr);
  } else {
    sockaddr_in short_name{};
    std::memcpy(&short_name, &name, sizeof short_name);
    end.address = {0, 0, htonl(UINT16_MAX), short_name.sin_addr.s_addr};
  }
  return end;
}

std::optional<socket_owner> owner_by_diag(const socket_end& client,
                                          const socket_end& server) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 query;
  } request{{NLMSG_LENGTH(sizeof(inet_diag_req_v2)), SOCK_DIAG_BY_FAMILY,
             NLM_F_REQUEST, 0, 0},
            {AF_INET6, IPPROTO_TCP, 0, 0, ~0U, {}}};
  auto& id = request.query.id;
  id.idiag_sport = client.port;
  id.idiag_dport = server.port;
  std::memcpy(id.idiag_src, client.address.data(), sizeof id.idiag_src);
  std::memcpy(id.idiag_dst, server.address.data(), sizeof id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  struct {
    nlmsghdr header;
    inet_diag_msg found;
  } answer{};
  const unique_fd kernel{
    ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
  // Without the connection, the kernel answers with a listener on that port.
  if (!kernel || ::send(kernel.get(), &request, sizeof request, 0) < 0
      || ::recv(kernel.get(), &answer, sizeof answer, MSG_DONTWAIT) < 0
      || answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY
      || answer.found.id.idiag_dport != server.port)
    return std::nullopt;
  return socket_owner{answer.found.idiag_uid, answer.found.idiag_inode};
}

/// As /proc/net/tcp6 has it.
std::string proc_text_of(const socket_end& end) {
  std::ostringstream text;
  text << std::hex << std::uppercase << std::setfill('0');
  for (auto word : end.address)
    text << std::setw(8) << word;
  text << ':' << std::setw(4) << ntohs(end.port);
  return text.str();
}

std::optional<socket_owner> owner_by_proc(const socket_end& client,
                                          const socket_end& server) {
  const auto wanted = std::pair{proc_text_of(client), proc_text_of(server)};
  auto mapped = proc_text_of({{0, 0, htonl(UINT16_MAX), 0}}).substr(0, 24);
  for (const auto& [path, prefix] :
       {std::pair{"/proc/net/tcp", mapped}, {"/proc/net/tcp6", ""}}) {
    std::ifstream table{path};
    for (std::string line; std::getline(table, line);) {
      std::string local;
      std::string remote;
      std::string skipped;
      socket_owner owner;
      if (std::istringstream{line} >> skipped >> local >> remote >> skipped
            >> skipped >> skipped >> skipped >> owner.uid >> skipped
            >> owner.inode
          && std::pair{prefix + local, prefix + remote} == wanted)
        return owner;
    }
  }
  return std::nullopt;
}

} // namespace

std::optional<socket_owner> owner_of_peer(int socket) {
  auto client = end_of(socket, ::getpeername);
  auto server = end_of(socket, ::getsockname);
  if (!client || !server)
    return std::nullopt;
  auto owner = owner_by_diag(*client, *server);
  if (!owner)
    owner = owner_by_proc(*client, *server);
  // The kernel names root as the owner of a socket that has been closed, so any
  // user could send a request and close at once.
  return owner && owner->inode != 0 ? owner : std::nullopt;
}

} // namespace agora
