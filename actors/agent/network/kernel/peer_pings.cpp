// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/peer_pings.hpp"

#include "actors/agent/network/kernel/socket_address.hpp"
#include "actors/agent/network/rule_chains.hpp"

#include <netinet/ip.h>
#include <netinet/ip_icmp.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <poll.h>
#include <utility>

namespace agora::network {

namespace {

struct ping_packet {
  iphdr ip;
  icmphdr icmp;
};

constexpr uint16_t ping_id = 0xa907;

} // namespace

void peer_pings::open_socket() {
  constexpr int buffer_bytes = 4 << 20;
  socket_.reset(
    ::socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMP));
  auto set = [&](int level, int name, int value) {
    ::setsockopt(socket_.get(), level, name, &value, sizeof value);
  };
  set(SOL_SOCKET, SO_MARK, trusted_mark);
  set(SOL_SOCKET, SO_RCVBUFFORCE, buffer_bytes);
  set(SOL_SOCKET, SO_SNDBUFFORCE, buffer_bytes);
  set(IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO);
  // Others' pings must not crowd the answers out of the buffer.
  constexpr int icmp_filter = 1;
  set(SOL_RAW, icmp_filter, ~(1 << ICMP_ECHOREPLY));
}

bool peer_pings::send(ipv4 to, size_t packet_bytes) const {
  icmphdr header{};
  header.type = ICMP_ECHO;
  header.un.echo.id = htons(ping_id);
  // The rest is zeros, which add nothing to the checksum.
  header.checksum = htons(UINT16_MAX - (ICMP_ECHO << 8) - ping_id);
  std::string bytes(packet_bytes - sizeof(iphdr), 0);
  std::memcpy(bytes.data(), &header, sizeof header);
  const socket_address address{to, 0};
  return ::sendto(socket_.get(), bytes.data(), bytes.size(), 0, address.get(),
                  address.size())
         >= 0;
}

void peer_pings::read_answers() {
  constexpr int answers_limit = 100'000;
  ping_packet answer{};
  for (int i = 0;
       i<answers_limit&& ::recv(socket_.get(), &answer, sizeof answer, 0)> 0;
       ++i) {
    auto found = peers_.find(ntohl(answer.ip.saddr));
    if (found == peers_.end() || ntohs(answer.icmp.un.echo.id) != ping_id)
      continue;
    found->second.misses = 0;
    unheard_.erase(found->second.subnet_first);
    if (ntohs(answer.ip.tot_len) > sizeof answer)
      found->second.large_misses = 0;
  }
}

void peer_pings::ping(const node_layout& layout, const peer_node& peer,
                      peer_state& state, bool adds_large) {
  auto gateway = gateway_of(peer.tasks.first);
  state.subnet_first = peer.tasks.first;
  // The size is to blame only while small pings pass.
  if (state.misses > 0)
    state.large_misses = 0;
  if (auto is_silent = state.misses >= misses_limit;
      is_silent || state.is_narrow || state.large_misses >= misses_limit) {
    problems_.emplace_back().set_agent_id(peer.agent_id);
    problems_.back().set_kind(is_silent ? PeerProblem::SILENT
                                        : PeerProblem::SMALL_MTU);
  }
  // A restarted agent has forgotten which peers were dead.
  state.misses += round_ == 1 ? misses_limit : 1;
  send(gateway, sizeof(ping_packet));
  if (!adds_large)
    return;
  ++state.large_misses;
  send(gateway, layout.mtu());
  // Routers fragment the tunnel's packets silently, but report this one.
  state.is_narrow
    = !send(peer.address, layout.machine.path_mtu) && errno == EMSGSIZE;
}

void peer_pings::next_round(const node_layout& layout,
                            const ping_targets& targets) {
  auto count = targets.used.size() + targets.sampled.size();
  if (!socket_ && count > 0)
    open_socket();
  if (!socket_)
    return;
  read_answers();
  problems_.clear();
  auto before = std::exchange(peers_, {});
  auto turn = ++round_;
  for (const auto* part : {&targets.used, &targets.sampled})
    for (const auto& one : *part) {
      auto gateway = gateway_of(one.tasks.first);
      ping(layout, one, peers_[gateway] = before[gateway],
           turn++ % (count / large_pings_limit + 1) == 0);
    }
  std::erase_if(unheard_, [&](ipv4 first) {
    return !peers_.contains(gateway_of(first));
  });
}

void peer_pings::greet(const std::vector<peer_node>& strangers) {
  for (const auto& one : strangers) {
    peers_[gateway_of(one.tasks.first)].subnet_first = one.tasks.first;
    unheard_.insert(one.tasks.first);
  }
  for (auto attempt = 0; attempt < greetings_limit; ++attempt) {
    for (const auto& one : strangers)
      if (unheard_.contains(one.tasks.first))
        send(gateway_of(one.tasks.first), sizeof(ping_packet));
    await_answers(strangers);
  }
}

void peer_pings::await_answers(const std::vector<peer_node>& strangers) {
  auto is_unheard = [&](const peer_node& one) {
    return unheard_.contains(one.tasks.first);
  };
  auto deadline = std::chrono::steady_clock::now() + greeting_timeout;
  while (std::ranges::any_of(strangers, is_unheard)) {
    auto left = std::chrono::ceil<std::chrono::milliseconds>(
      deadline - std::chrono::steady_clock::now());
    if (pollfd answer{socket_.get(), POLLIN, 0};
        left.count() <= 0
        || ::poll(&answer, 1, static_cast<int>(left.count())) <= 0)
      break;
    read_answers();
  }
  read_answers();
}

} // namespace agora::network
