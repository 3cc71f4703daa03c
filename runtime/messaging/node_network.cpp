// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/node_network.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/spare_descriptors.hpp"
#include "runtime/security/plain_clients.hpp"
#include "runtime/workers/worker_scheduler.hpp"

#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/timerfd.h>

#include <cerrno>
#include <fcntl.h>
#include <unistd.h>
#include <utility>

namespace agora {

namespace {

/// Read from one connection before others have their turn.
constexpr size_t bytes_at_once = size_t{256} << 10;

/// Connections accepted before others have their turn.
constexpr int accepts_at_once = 64;

constexpr std::chrono::seconds sweep_interval{1};

/// The number of the descriptor that interrupts.
constexpr uint64_t interrupts = 0;

/// The number of the timer that ends a pause in accepting.
constexpr uint64_t pause_ends = UINT64_MAX;

/// @returns false if the kernel has no room for one more.
bool add_to(int poll, int what, uint32_t events, uint64_t number) {
  epoll_event event{};
  event.events = events;
  event.data.u64 = number;
  return ::epoll_ctl(poll, EPOLL_CTL_ADD, what, &event) == 0;
}

connection_security security_of(accepted_connection& accepted,
                                guard_ptr guard) {
  connection_security security{
    nullptr,
    std::move(guard),
    {accepted.address, accepted.tls != nullptr, accepted.is_local}};
  if (!accepted.tls)
    return security;
  if (auto node = accepted.tls->peer(); !node)
    security.refusal = node.error();
  else if (node->has_level())
    security.shown.node
      = std::make_shared<session::Principal>(std::move(*node));
  security.below = std::move(accepted.tls);
  return security;
}

} // namespace

caf::actor_system::module* node_network::make(caf::actor_system& system) {
  return new node_network{system};
}

node_network& node_network::of(caf::actor_system& system) {
  // CAF says that it is a class which is in no library: it is whatever the
  // module is.
  return reinterpret_cast<node_network&>(system.network_manager());
}

std::shared_ptr<shutdown_guard>
node_network::guard_of(caf::actor_system& system) {
  return system.has_network_manager() ? of(system).shutdown_
                                      : std::make_shared<shutdown_guard>();
}

node_network::node_network(caf::actor_system& system)
  : system_(system),
    poll_(::epoll_create1(EPOLL_CLOEXEC)),
    interrupt_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
    scratch_(bytes_at_once, '\0'),
    pause_timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)) {
  AGORA_CHECK(poll_.get() >= 0 && interrupt_.get() >= 0);
  // Each write is an event of its own: nobody has to read it.
  AGORA_CHECK(
    add_to(poll_.get(), interrupt_.get(), EPOLLIN | EPOLLET, interrupts));
  AGORA_CHECK(
    add_to(poll_.get(), pause_timer_.get(), EPOLLIN | EPOLLET, pause_ends));
}

// -- for CAF ------------------------------------------------------------------

void node_network::init(caf::actor_system_config&) {
  attend_to(system_, *this);
}

void node_network::start() {
  // nop
}

/// The workers still run, and may come to the source, until their end.
void node_network::stop() {
  shutdown_->close();
  decltype(connections_) connections;
  decltype(entrances_) entrances;
  {
    std::lock_guard guard{mutex_};
    connections.swap(connections_);
    entrances.swap(entrances_);
  }
  for (auto& [number, one] : connections) {
    one->flush();
    cut(*one);
  }
}

caf::actor_system::module::id_t node_network::id() const {
  return network_manager;
}

void* node_network::subtype_ptr() {
  return this;
}

// -- connections --------------------------------------------------------------

std::shared_ptr<peer_connection>
node_network::add(owned_socket socket, gateway_actor served,
                  connection_security security) {
  std::lock_guard guard{mutex_};
  auto number = ++last_number_;
  connection_keeper& keeper = *this;
  auto made = std::make_shared<peer_connection>(
    system_, keeper, number, std::move(socket), std::move(served),
    std::move(security));
  connections_.emplace(number, made);
  return made;
}

gateway_actor node_network::adopt(dialed_connection dialed) {
  end_abandoned();
  connection_security security{std::move(dialed.tls)};
  if (security.below)
    security.peer = dialed.peer;
  security.token = std::move(dialed.token);
  auto made
    = add(std::move(dialed.socket), gateway_actor{}, std::move(security));
  auto gateway = made->gateway();
  // Whoever uses the handle learns that the connection is over.
  if (!add_to(poll_.get(), made->socket(), EPOLLIN, made->number()))
    end(made);
  else if (dialed.peer == session::Principal::MASTER)
    end_if_revoked(made, dialed.name);
  return gateway;
}

/// A revoked master could else stay in the log by the sessions that the other
/// masters open to it.
void node_network::end_if_revoked(
  const std::shared_ptr<peer_connection>& dialed, const std::string& master) {
  std::unique_lock lock{mutex_};
  auto access = master_guard_.lock();
  lock.unlock();
  if (!access)
    return;
  auto node = std::make_shared<session::Principal>();
  node->set_level(session::Principal::MASTER);
  node->set_id(master);
  const peer_credential shown{{}, true, false, node};
  auto close = [weak = std::weak_ptr{dialed}](const status& why) {
    if (auto alive = weak.lock(); alive && is_access_refusal(why))
      ::shutdown(alive->socket(), SHUT_RDWR);
  };
  dialed->keep(access->watch(shown, close));
  access->authenticate(shown, [close](const result<principal_ptr>& who) {
    close(who ? status{} : who.error());
  });
}

status node_network::serve(owned_socket listening, uint16_t port,
                           gateway_actor gateway, const guard_ptr& access) {
  std::unique_ptr<tls_acceptor> handshakes;
  if (access)
    handshakes = std::make_unique<tls_acceptor>(
      access->options().tls, true,
      [this, gateway, access](accepted_connection accepted) {
        add_served(owned_socket{accepted.socket.release()}, gateway,
                   security_of(accepted, access));
      });
  std::lock_guard guard{mutex_};
  auto number = ++last_number_;
  if (!add_to(poll_.get(), listening.get(), EPOLLIN, number))
    return fail(errc::limit_reached, "the kernel watches no more sockets: see "
                                     "/proc/sys/fs/epoll/max_user_watches");
  if (access && access->options().checker.is_local)
    master_guard_ = access;
  entrances_.emplace(number, std::make_shared<entrance>(entrance{
                               std::move(listening), port, std::move(gateway),
                               std::move(handshakes)}));
  return {};
}

void node_network::close(uint16_t port) {
  // Let go of outside the lock, which its handshakes may wait for.
  decltype(entrances_) before;
  std::lock_guard guard{mutex_};
  before = entrances_;
  std::erase_if(entrances_, [port](auto& one) {
    return one.second->port == port;
  });
}

void node_network::accept_all(const entrance& at) {
  end_abandoned();
  for (auto i = 0; i < accepts_at_once; ++i) {
    owned_socket made{::accept4(at.socket.get(), nullptr, nullptr,
                                SOCK_CLOEXEC | SOCK_NONBLOCK)};
    if (made.get() < 0 && must_pause_accepting(errno, "sessions"))
      return pause_accepting();
    if (made.get() < 0)
      return;
    if (is_needed_for_files(made.get(), "sessions"))
      continue;
    if (at.handshakes) {
      at.handshakes->add(unique_fd{made.take()});
      continue;
    }
    connection_security security{.refusal = check_plain_client(made.get())};
    add_served(std::move(made), at.gateway, std::move(security));
  }
}

void node_network::pause_accepting() {
  watch_entrances(0);
  itimerspec once{};
  once.it_value.tv_nsec
    = std::chrono::nanoseconds{descriptor_retry_interval}.count();
  ::timerfd_settime(pause_timer_.get(), 0, &once, nullptr);
}

void node_network::watch_entrances(uint32_t events) {
  std::lock_guard guard{mutex_};
  for (auto& [number, one] : entrances_) {
    epoll_event event{};
    event.events = events;
    event.data.u64 = number;
    ::epoll_ctl(poll_.get(), EPOLL_CTL_MOD, one->socket.get(), &event);
  }
}

void node_network::add_served(owned_socket socket, const gateway_actor& served,
                              connection_security security) {
  auto one = add(std::move(socket), served, std::move(security));
  if (add_to(poll_.get(), one->socket(), EPOLLIN, one->number()))
    one->flush();
  else
    end(one);
}

void node_network::end(const std::shared_ptr<peer_connection>& whose) {
  {
    std::lock_guard guard{mutex_};
    connections_.erase(whose->number());
  }
  cut(*whose);
}

/// Peers may connect, and then say nothing for ever. Where they do not come,
/// there is no hurry.
void node_network::end_abandoned() {
  auto now = std::chrono::steady_clock::now();
  std::vector<std::shared_ptr<peer_connection>> abandoned;
  {
    std::lock_guard guard{mutex_};
    if (now - swept_ < sweep_interval)
      return;
    swept_ = now;
    for (auto& [number, one] : connections_)
      if (one->is_abandoned(now))
        abandoned.push_back(one);
  }
  for (auto& one : abandoned)
    end(one);
}

void node_network::cut(peer_connection& whose) {
  // Handles may keep the socket open for a moment.
  ::epoll_ctl(poll_.get(), EPOLL_CTL_DEL, whose.socket(), nullptr);
  whose.end();
}

// -- for the workers ----------------------------------------------------------

void node_network::flush_soon(std::shared_ptr<peer_connection> whose) {
  {
    std::lock_guard guard{gathered_mutex_};
    gathered_.push_back(std::move(whose));
    has_gathered_ = true;
  }
  if (!is_worker_thread())
    flush();
}

void node_network::flush() {
  if (!has_gathered_)
    return;
  std::vector<std::shared_ptr<peer_connection>> all;
  {
    std::lock_guard guard{gathered_mutex_};
    all.swap(gathered_);
    has_gathered_ = false;
  }
  for (auto& one : all)
    one->flush();
}

void node_network::await_room(const peer_connection& whose, bool awaits) {
  epoll_event event{};
  event.events = awaits ? EPOLLIN | EPOLLOUT : EPOLLIN;
  event.data.u64 = whose.number();
  ::epoll_ctl(poll_.get(), EPOLL_CTL_MOD, whose.socket(), &event);
}

void node_network::take_stream(raw_stream& stream, const std::string& request) {
  if (on_stream_)
    on_stream_(std::move(stream), request);
}

bool node_network::wait(std::chrono::milliseconds at_most) {
  auto count = ::epoll_wait(poll_.get(), events_.data(),
                            static_cast<int>(events_.size()),
                            static_cast<int>(at_most.count()));
  found_ = count > 0 ? static_cast<size_t>(count) : 0;
  return found_ > 1 || (found_ == 1 && events_[0].data.u64 != interrupts);
}

void node_network::take_in() {
  for (size_t i = 0; i < found_; ++i)
    handle(events_[i]);
}

void node_network::interrupt() {
  uint64_t one = 1;
  // It could only fail after 2^64 of them.
  [[maybe_unused]] auto written = ::write(interrupt_.get(), &one, sizeof one);
}

void node_network::handle(const epoll_event& event) {
  // The kernel's structure is packed: nothing may refer into it.
  uint64_t number = event.data.u64;
  if (number == pause_ends)
    return watch_entrances(EPOLLIN);
  std::shared_ptr<peer_connection> whose;
  std::shared_ptr<const entrance> at;
  {
    std::lock_guard guard{mutex_};
    if (auto found = connections_.find(number); found != connections_.end())
      whose = found->second;
    else if (auto door = entrances_.find(number); door != entrances_.end())
      at = door->second;
  }
  if (at)
    return accept_all(*at);
  if (!whose)
    return;
  if ((event.events & EPOLLOUT) != 0)
    whose->flush();
  if ((event.events & ~uint32_t{EPOLLOUT}) == 0)
    return;
  if (auto why = whose->read(scratch_)) {
    logfmt::debug("connection ends connection={} reason=\"{}\"",
                  whose->number(), text_of(why));
    end(whose);
  }
}

} // namespace agora
