// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/udp/udp_forwarder.hpp"

#include "actors/discovery/source_filter.hpp"
#include "runtime/process/unique_fd.hpp"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <list>
#include <mutex>
#include <netdb.h>
#include <random>
#include <set>
#include <thread>

namespace agora::discovery {

namespace {

using udp_clock = std::chrono::steady_clock;

/// As Linux's connection tracking allows a stream of datagrams.
constexpr std::chrono::seconds udp_idle_timeout{180};
constexpr int udp_tick_ms = 200;
/// From one socket, before the others have their turn.
constexpr int datagrams_per_turn = 32;

/// Each client costs a descriptor, and a flood must leave some for the rest.
size_t udp_clients_limit() {
  constexpr rlim_t most = 16'384;
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  return std::clamp<rlim_t>(descriptors.rlim_cur / 2, 1, most);
}

/// A socket that is bound or connected to `address`, as `attach` does it.
result<unique_fd> open_udp(const node_address& address,
                           int (*attach)(int, const sockaddr*, socklen_t)) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICSERV;
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(),
                    &hints, &found)
      != 0)
    return fail(errc::unreachable, address.host + " is no address");
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{
    found, ::freeaddrinfo};
  unique_fd made{
    ::socket(found->ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  const int on = 1;
  if (found->ai_family == AF_INET6)
    ::setsockopt(made.get(), IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on));
  else
    ::setsockopt(made.get(), IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
  if (!made || attach(made.get(), found->ai_addr, found->ai_addrlen) != 0)
    return fail(errc::conflict, to_string(address) + ": "
                                  + std::generic_category().message(errno));
  return made;
}

/// Who has sent a datagram, and to which of this machine's addresses. The
/// answer must come from that address, or the client drops it.
struct udp_sender {
  sockaddr_in6 name{};
  socklen_t name_bytes = sizeof(name);
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
  size_t control_bytes = control.size();

  msghdr header(iovec& data) {
    return {&name, name_bytes, &data, 1, control.data(), control_bytes, 0};
  }

  std::string address() const {
    std::array<char, NI_MAXHOST> text{};
    ::getnameinfo(reinterpret_cast<const sockaddr*>(&name), name_bytes,
                  text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
    return text.data();
  }

  std::string key() const {
    std::string bytes(name_bytes, '\0');
    std::memcpy(bytes.data(), &name, name_bytes);
    return bytes;
  }
};

/// Lets the routing table choose the way back, which may be another interface.
void forget_interface(msghdr& header) {
  auto* part = CMSG_FIRSTHDR(&header);
  if (part == nullptr)
    return;
  auto offset = part->cmsg_level == IPPROTO_IP
                  ? offsetof(in_pktinfo, ipi_ifindex)
                  : offsetof(in6_pktinfo, ipi6_ifindex);
  std::memset(CMSG_DATA(part) + offset, 0, sizeof(int));
}

struct udp_client {
  udp_sender sender;
  node_address target;
  unique_fd upstream;
  udp_clock::time_point used_at;
};

struct udp_port {
  unique_fd socket;
  std::vector<udp_target> targets;
  bool is_public = false;
  /// The one that was used last is at the end.
  std::list<udp_client> clients;
  std::map<std::string, std::list<udp_client>::iterator> by_sender;
};

} // namespace

class udp_forwarder::loop {
public:
  explicit loop(const std::filesystem::path& sources_file)
    : sources_(sources_file) {
    // nop
  }

  std::map<size_t, std::string> set_routes(const std::vector<udp_route>& all) {
    const std::lock_guard guard{mutex_};
    std::set<std::string> names;
    for (const auto& route : all)
      names.insert(to_string(route.listen));
    // First, because a port may move to another address.
    for (auto at = ports_.begin(); at != ports_.end();)
      at = names.contains(at->first) ? std::next(at) : close_port(at);
    std::map<size_t, std::string> errors;
    for (size_t i = 0; i < all.size(); ++i) {
      // Beside a socket for IPv4, that for IPv6 must not take IPv4 too.
      auto is_second = i > 0 && all[i - 1].listen.port == all[i].listen.port;
      if (auto bad = set_route(all[i], is_second))
        errors[i] = text_of(bad);
    }
    return errors;
  }

private:
  using port_map = std::map<std::string, udp_port>;
  using client_ref = std::list<udp_client>::iterator;

  status set_route(const udp_route& route, bool is_only_ipv6) {
    auto name = to_string(route.listen);
    if (!ports_.contains(name)) {
      auto bind_ipv6 = [](int fd, const sockaddr* address, socklen_t bytes) {
        const int on = 1;
        ::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
        return ::bind(fd, address, bytes);
      };
      auto socket = open_udp(route.listen, is_only_ipv6 ? +bind_ipv6 : ::bind);
      if (!socket)
        return socket.error();
      auto& port = ports_[name];
      port.socket = std::move(*socket);
      watch(port.socket, port, port.clients.end());
    }
    auto& port = ports_.at(name);
    port.targets = route.targets;
    port.is_public = route.is_public;
    for (auto at = port.clients.begin(); at != port.clients.end();)
      if (auto one = at++;
          std::ranges::count(port.targets, one->target, &udp_target::address)
          == 0)
        drop(port, one);
    return {};
  }

  port_map::iterator close_port(port_map::iterator at) {
    while (!at->second.clients.empty())
      drop(at->second, at->second.clients.begin());
    unwatch(at->second.socket);
    return ports_.erase(at);
  }

  void watch(const unique_fd& socket, udp_port& port, client_ref client) {
    epoll_event event{EPOLLIN, {.fd = socket.get()}};
    ::epoll_ctl(poll_.get(), EPOLL_CTL_ADD, socket.get(), &event);
    watched_[socket.get()] = {&port, client};
  }

  /// Closing is not enough while a starting child still has the descriptor.
  void unwatch(const unique_fd& socket) {
    ::epoll_ctl(poll_.get(), EPOLL_CTL_DEL, socket.get(), nullptr);
    watched_.erase(socket.get());
  }

  void drop(udp_port& port, client_ref client) {
    unwatch(client->upstream);
    port.by_sender.erase(client->sender.key());
    port.clients.erase(client);
  }

  const node_address& choose(const std::vector<udp_target>& targets) {
    std::vector<double> weights;
    weights.reserve(targets.size());
    for (const auto& one : targets)
      weights.push_back(one.weight);
    std::discrete_distribution<size_t> pick{weights.begin(), weights.end()};
    return targets[pick(random_)].address;
  }

  /// The end of the port's clients if there is no target or no socket.
  client_ref client_for(udp_port& port, const udp_sender& sender) {
    if (auto at = port.by_sender.find(sender.key()); at != port.by_sender.end())
      return at->second;
    if (port.targets.empty())
      return port.clients.end();
    // A flood displaces only the clients of its own port.
    if (watched_.size() - ports_.size() >= clients_limit_) {
      auto& busiest = std::ranges::max_element(ports_, {}, [](const auto& one) {
                        return one.second.clients.size();
                      })->second;
      drop(busiest, busiest.clients.begin());
    }
    const auto& target = choose(port.targets);
    auto socket = open_udp(target, ::connect);
    if (!socket)
      return port.clients.end();
    auto made = port.clients.insert(port.clients.end(),
                                    {sender, target, std::move(*socket), {}});
    watch(made->upstream, port, made);
    return port.by_sender[sender.key()] = made;
  }

  static void touch(udp_port& port, client_ref client) {
    client->used_at = udp_clock::now();
    port.clients.splice(port.clients.end(), port.clients, client);
  }

  bool pass_request(udp_port& port) {
    udp_sender sender;
    iovec data{buffer_.data(), buffer_.size()};
    auto header = sender.header(data);
    auto bytes = ::recvmsg(port.socket.get(), &header, 0);
    if (bytes < 0)
      return false;
    sender.name_bytes = header.msg_namelen;
    sender.control_bytes = header.msg_controllen;
    if (!port.is_public && !sources_.admits(sender.address()))
      return true;
    forget_interface(header);
    if (auto client = client_for(port, sender); client != port.clients.end()) {
      client->sender = sender;
      touch(port, client);
      ::send(client->upstream.get(), buffer_.data(), bytes, 0);
    }
    return true;
  }

  bool pass_answer(udp_port& port, client_ref client) {
    auto bytes
      = ::recv(client->upstream.get(), buffer_.data(), buffer_.size(), 0);
    if (bytes < 0)
      return false;
    touch(port, client);
    iovec data{buffer_.data(), static_cast<size_t>(bytes)};
    auto header = client->sender.header(data);
    ::sendmsg(port.socket.get(), &header, 0);
    return true;
  }

  void serve(int socket) {
    // A descriptor may have been closed since epoll named it.
    auto found = watched_.find(socket);
    if (found == watched_.end())
      return;
    auto [port, client] = found->second;
    auto is_listener = socket == port->socket.get();
    for (int i = 0; i < datagrams_per_turn; ++i)
      if (!(is_listener ? pass_request(*port) : pass_answer(*port, client)))
        return;
  }

  void run(const std::stop_token& stop) {
    std::array<epoll_event, 64> events{};
    while (!stop.stop_requested()) {
      auto count
        = ::epoll_wait(poll_.get(), events.data(), events.size(), udp_tick_ms);
      const std::lock_guard guard{mutex_};
      for (int i = 0; i < count; ++i)
        serve(events.at(i).data.fd);
      auto oldest = udp_clock::now() - udp_idle_timeout;
      for (auto& [name, port] : ports_)
        while (!port.clients.empty() && port.clients.front().used_at < oldest)
          drop(port, port.clients.begin());
    }
  }

  source_filter sources_;
  size_t clients_limit_ = udp_clients_limit();
  std::mutex mutex_;
  unique_fd poll_{::epoll_create1(EPOLL_CLOEXEC)};
  /// By their address.
  port_map ports_;
  std::map<int, std::pair<udp_port*, client_ref>> watched_;
  std::minstd_rand random_{std::random_device{}()};
  std::array<char, 65'536> buffer_{};
  /// Last, so that it ends first.
  std::jthread thread_{[this](const std::stop_token& stop) {
    run(stop);
  }};
};

udp_forwarder::udp_forwarder(std::filesystem::path sources_file)
  : sources_file_(std::move(sources_file)) {
  // nop
}

udp_forwarder::~udp_forwarder() = default;

std::map<size_t, std::string>
udp_forwarder::set_routes(const std::vector<udp_route>& routes) {
  if (!loop_)
    loop_ = std::make_unique<loop>(sources_file_);
  return loop_->set_routes(routes);
}

} // namespace agora::discovery
