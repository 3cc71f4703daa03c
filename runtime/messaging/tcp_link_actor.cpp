// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/tcp_link_actor.hpp"

#include "runtime/base/result.hpp"
#include "runtime/base/transient_monitor.hpp"
#include "runtime/messaging/node_network.hpp"

#include <caf/detail/scope_guard.hpp>

#include <csignal>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

namespace agora {

namespace {

using self_ptr = local_link_actor::stateful_pointer<tcp_link_state>;

/// Resolves the name and connects, both of which block, on a thread of its own,
/// and tells the link. Not an actor: CAF would wait for it at the end of the
/// process, for as long as a resolver takes, and lose the link if there is no
/// thread to be had.
status dial_in_background(self_ptr self, uint64_t number,
                          const node_address& to) {
  auto options = self->state.options;
  auto link = caf::actor_cast<caf::actor_addr>(self);
  auto guard = node_network::guard_of(self->system());
  auto dial = [=] {
    dial_outcome outcome{number, {}, {}};
    auto credentials = options.credentials
                         ? result<credentials_ptr>{options.credentials}
                         : process_credentials();
    auto made = credentials
                  ? dial_node(to, *credentials, options.connect_timeout,
                              options.handshake_timeout)
                  : credentials.error();
    if (made)
      outcome.socket = std::make_shared<dialed_connection>(std::move(*made));
    else
      outcome.failed = made.error();
    // If the link has ended, nobody takes the socket, which closes it.
    guard->unless_closed([&] {
      if (auto alive = caf::actor_cast<local_link_actor>(link))
        caf::anon_send(alive, std::move(outcome));
    });
  };
  // Signals are for the program's own threads.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  auto unblock = caf::detail::make_scope_guard([&before] {
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  });
  try {
    std::thread{std::move(dial)}.detach();
  } catch (const std::system_error& why) {
    return fail(errc::unreachable,
                "cannot dial " + to_string(to) + ": no thread: " + why.what());
  }
  return {};
}

} // namespace

local_link_actor::behavior_type tcp_link(self_ptr self,
                                         tcp_link_options options) {
  self->state.options = options;
  return {
    [self](const std::string& host,
           uint16_t port) -> caf::result<gateway_actor> {
      auto& state = self->state;
      if (state.dials >= state.options.dials_limit)
        return fail(errc::limit_reached, "too many connections are being made");
      node_address to{host, port};
      auto number = ++state.last_dial;
      if (auto bad = dial_in_background(self, number, to))
        return bad;
      ++state.dials;
      auto answer = self->make_response_promise<gateway_actor>();
      state.dialing.emplace(number, answer);
      return answer;
    },
    [self](dial_outcome& outcome) {
      auto& state = self->state;
      auto answer = std::move(state.dialing.extract(outcome.number).mapped());
      --state.dials;
      if (outcome.socket)
        answer.deliver(
          node_network::of(self->system()).adopt(std::move(*outcome.socket)));
      else
        answer.deliver(std::move(outcome.failed));
    },
  };
}

link_actor spawn_tcp_link(caf::actor_system& system,
                          const caf::actor_addr& user,
                          tcp_link_options options) {
  return system.spawn([user, options](self_ptr self) {
    monitor_transiently(*self, user);
    self->set_down_handler([self](const caf::down_msg&) {
      self->quit();
    });
    return tcp_link(self, options);
  });
}

} // namespace agora
