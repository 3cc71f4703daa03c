// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/host_sockets.hpp"

#include "runtime/process/unique_fd.hpp"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace agora {

namespace {

status diag_failure(int error) {
  return fail(errc::io_failed,
              "cannot list sockets: " + std::generic_category().message(error));
}

std::string local_address_of(const inet_diag_msg& found) {
  constexpr std::string_view mapped = "::ffff:";
  std::array<char, INET6_ADDRSTRLEN> buffer{};
  ::inet_ntop(found.idiag_family, found.id.idiag_src, buffer.data(),
              buffer.size());
  const std::string text{buffer.data()};
  return text.substr(text.starts_with(mapped) ? mapped.size() : 0);
}

/// Calls `visit` with each socket that the kernel lists for `query`.
template <class Visitor>
status dump_sockets(const inet_diag_req_v2& query, Visitor visit) {
  const struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{{NLMSG_LENGTH(sizeof(query)), SOCK_DIAG_BY_FAMILY,
             NLM_F_REQUEST | NLM_F_DUMP, 0, 0},
            query};
  const unique_fd kernel{
    ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
  if (!kernel || ::send(kernel.get(), &request, sizeof(request), 0) < 0)
    return diag_failure(errno);
  alignas(nlmsghdr) std::array<char, 32'768> buffer{};
  for (;;) {
    // The kernel makes each part within the call before, so none is waited for.
    auto size
      = ::recv(kernel.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size <= 0)
      return diag_failure(errno);
    for (auto* part = reinterpret_cast<nlmsghdr*>(buffer.data());
         NLMSG_OK(part, size); part = NLMSG_NEXT(part, size)) {
      if (part->nlmsg_type == NLMSG_DONE || part->nlmsg_type == NLMSG_ERROR) {
        auto error = -*static_cast<const int*>(NLMSG_DATA(part));
        return error > 0 ? diag_failure(error) : status{};
      }
      visit(*static_cast<const inet_diag_msg*>(NLMSG_DATA(part)));
    }
  }
}

/// @param ports Null for all.
status add_sockets(bool is_udp, socket_selection which,
                   const std::set<transport_port>* ports,
                   std::vector<host_socket>& sockets) {
  inet_diag_req_v2 query{};
  query.sdiag_protocol = is_udp ? IPPROTO_UDP : IPPROTO_TCP;
  query.idiag_states = which == socket_selection::all
                         ? ~(1U << TCP_TIME_WAIT)
                         : 1U << (is_udp ? TCP_CLOSE : TCP_LISTEN);
  auto keep = [&](const inet_diag_msg& found) {
    const transport_port port{ntohs(found.id.idiag_sport), is_udp};
    // A connection that outlives its process has no inode.
    if (found.idiag_inode != 0 && (ports == nullptr || ports->contains(port)))
      sockets.push_back(
        {port, local_address_of(found), found.idiag_inode, found.idiag_uid});
  };
  for (auto family : {AF_INET, AF_INET6}) {
    query.sdiag_family = static_cast<uint8_t>(family);
    if (auto err = dump_sockets(query, keep))
      return err;
  }
  return {};
}

/// Calls `visit` with each entry. A process that has ended has none.
/// @returns false if the directory cannot be read.
template <class Visitor>
bool visit_proc_entries(const std::filesystem::path& directory, Visitor visit) {
  std::error_code error;
  for (std::filesystem::directory_iterator at{directory, error}, end;
       !error && at != end; at.increment(error))
    visit(at->path());
  return !error || error.value() == ENOENT || error.value() == ESRCH;
}

} // namespace

std::string to_string(const transport_port& port) {
  return std::to_string(port.number) + (port.is_udp ? "/udp" : "/tcp");
}

bool can_bind(const transport_port& port) {
  const unique_fd probe{::socket(
    AF_INET6, (port.is_udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0)};
  const int off = 0;
  // With UDP, this option would let the probe share the port with its holder.
  const int reuses = port.is_udp ? 0 : 1;
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  address.sin6_port = htons(port.number);
  return probe
         && ::setsockopt(probe.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off,
                         sizeof(off))
              == 0
         && ::setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &reuses,
                         sizeof(reuses))
              == 0
         && ::bind(probe.get(), reinterpret_cast<sockaddr*>(&address),
                   sizeof(address))
              == 0;
}

result<std::vector<host_socket>>
list_sockets(const std::set<transport_port>& ports, socket_selection which) {
  std::vector<host_socket> sockets;
  for (auto is_udp : {false, true})
    if (std::ranges::count(ports, is_udp, &transport_port::is_udp) > 0)
      if (auto err = add_sockets(is_udp, which, &ports, sockets))
        return err;
  return sockets;
}

std::vector<host_socket> list_servers() {
  std::vector<host_socket> sockets;
  for (auto is_udp : {false, true})
    static_cast<void>(
      add_sockets(is_udp, socket_selection::servers, nullptr, sockets));
  return sockets;
}

result<std::vector<host_socket>> list_tcp_listeners() {
  std::vector<host_socket> sockets;
  if (auto err
      = add_sockets(false, socket_selection::servers, nullptr, sockets))
    return err;
  return sockets;
}

result<bool> has_tcp_clients() {
  // In FIN_WAIT2 and TIME_WAIT, the client has all that the server has sent.
  constexpr auto in_use = 1U << TCP_ESTABLISHED | 1U << TCP_SYN_RECV
                          | 1U << TCP_FIN_WAIT1 | 1U << TCP_CLOSE_WAIT
                          | 1U << TCP_LAST_ACK | 1U << TCP_CLOSING;
  auto has_clients = false;
  // A connection has the family of its listener.
  for (auto family : {AF_INET, AF_INET6}) {
    std::set<uint16_t> ports;
    auto visit = [&](const inet_diag_msg& one) {
      if (one.idiag_state == TCP_LISTEN)
        ports.insert(one.id.idiag_sport);
      else if (!std::ranges::equal(one.id.idiag_src, one.id.idiag_dst))
        has_clients |= ports.contains(one.id.idiag_sport);
    };
    inet_diag_req_v2 query{
      static_cast<uint8_t>(family), IPPROTO_TCP, 0, 0, 1U << TCP_LISTEN, {}};
    auto err = dump_sockets(query, visit);
    query.idiag_states = in_use;
    if (!err && !ports.empty())
      err = dump_sockets(query, visit);
    if (err)
      return err;
  }
  return has_clients;
}

std::optional<std::set<uint64_t>> sockets_outside(std::vector<pid_t> processes,
                                                  std::set<uint64_t> inodes) {
  constexpr size_t processes_limit = 100'000;
  static constexpr std::string_view prefix = "socket:[";
  auto is_complete = true;
  auto has_descriptors = false;
  auto visit_descriptor = [&](const std::filesystem::path& link) {
    has_descriptors = true;
    if (inodes.empty())
      return;
    std::error_code error;
    auto target = std::filesystem::read_symlink(link, error).string();
    if (target.starts_with(prefix))
      inodes.erase(std::strtoull(&target[prefix.size()], nullptr, 10));
    else if (error && error.value() != ENOENT)
      is_complete = false;
  };
  auto visit_thread = [&](const std::filesystem::path& thread) {
    // Threads share their descriptors, but the first one may have exited.
    if (!has_descriptors
        && !visit_proc_entries(thread / "fd", visit_descriptor))
      is_complete = false;
    std::ifstream children{thread / "children"};
    for (pid_t child = 0; children >> child;)
      processes.push_back(child);
  };
  for (size_t i = 0; i < processes.size() && !inodes.empty(); ++i) {
    has_descriptors = false;
    if (i == processes_limit
        || !visit_proc_entries(
          "/proc/" + std::to_string(processes[i]) + "/task", visit_thread))
      return std::nullopt;
  }
  if (!is_complete && !inodes.empty())
    return std::nullopt;
  return inodes;
}

} // namespace agora
