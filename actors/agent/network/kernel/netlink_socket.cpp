// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/netlink_socket.hpp"

#include <algorithm>
#include <cerrno>

namespace agora::network {

namespace {

/// The kernel puts at most this into one datagram of a dump.
constexpr size_t netlink_buffer_bytes = 32 << 10;

int pass_answer(const nlmsghdr* answer, void* handler) {
  if (const auto& take = *static_cast<netlink_socket::answer_handler*>(handler))
    take(*answer);
  return MNL_CB_OK;
}

} // namespace

netlink_socket::netlink_socket(int bus, unsigned groups)
  : socket_(mnl_socket_open2(bus, SOCK_CLOEXEC | SOCK_NONBLOCK),
            mnl_socket_close) {
  if (!socket_
      || mnl_socket_bind(socket_.get(), groups, MNL_SOCKET_AUTOPID) < 0) {
    open_error_ = errno;
    socket_.reset();
  }
  buffer_.resize(netlink_buffer_bytes);
}

nlmsghdr* netlink_socket::begin(int type, int flags) {
  // libmnl 1.0.4 leaves the padding of attributes as it finds it.
  std::ranges::fill(buffer_, 0);
  auto* request = mnl_nlmsg_put_header(buffer_.data());
  request->nlmsg_type = static_cast<uint16_t>(type);
  request->nlmsg_flags
    = static_cast<uint16_t>(NLM_F_REQUEST | NLM_F_ACK | flags);
  request->nlmsg_seq = ++sequence_;
  return request;
}

int netlink_socket::send(answer_handler on_answer) {
  if (!socket_)
    return open_error_;
  const auto* request = reinterpret_cast<const nlmsghdr*>(buffer_.data());
  if (mnl_socket_sendto(socket_.get(), request, request->nlmsg_len) < 0)
    return errno;
  auto outcome = MNL_CB_OK;
  while (outcome == MNL_CB_OK) {
    auto bytes
      = mnl_socket_recvfrom(socket_.get(), buffer_.data(), buffer_.size());
    if (bytes < 0)
      return errno;
    outcome = mnl_cb_run(buffer_.data(), static_cast<size_t>(bytes), sequence_,
                         mnl_socket_get_portid(socket_.get()), pass_answer,
                         &on_answer);
  }
  return outcome == MNL_CB_STOP ? 0 : errno;
}

bool netlink_socket::take_notifications() {
  constexpr int datagrams_limit = 10'000;
  if (!socket_)
    return true;
  // Any other error, such as that of an overflow, stands for lost ones.
  for (auto count = 0; count < datagrams_limit; ++count)
    if (mnl_socket_recvfrom(socket_.get(), buffer_.data(), buffer_.size()) < 0
        && errno == EAGAIN)
      return count > 0;
  return true;
}

} // namespace agora::network
