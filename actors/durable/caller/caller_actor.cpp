// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/caller/caller_actor.hpp"

#include "actors/durable/rules.hpp"
#include "actors/session/connector_actor.hpp"

#include <caf/actor_system.hpp>

namespace agora::shards {

namespace {

struct caller_state {
  static inline const char* name = "caller";

  caller_options options;
  std::optional<call_router> router;
  /// By address.
  std::map<std::string, connector_actor> connectors;
  std::map<session_number, session_actor> sessions;
  std::optional<caf::typed_response_promise<caf::ok_atom>> on_idle;
  /// It takes no more from its member, which would never be idle under load.
  bool is_stopping = false;
  bool is_flush_due = false;
  bool is_tick_due = false;
};

using caller_ptr = caller_actor::stateful_pointer<caller_state>;

void dial_members(caller_ptr self) {
  auto& state = self->state;
  auto wanted = state.router->named_addresses();
  wanted.insert(state.options.addresses.begin(), state.options.addresses.end());
  std::erase_if(state.connectors, [&](const auto& dialed) {
    if (wanted.contains(dialed.first))
      return false;
    self->send_exit(dialed.second, caf::exit_reason::user_shutdown);
    return true;
  });
  for (const auto& text : wanted) {
    auto address = parse_address(text);
    if (!address || state.connectors.contains(text))
      continue;
    connector_options how;
    how.addresses = {*address};
    how.session = {caller_session_limits(), session::CALLER, {}};
    how.backoff
      = {std::chrono::milliseconds{20}, std::chrono::milliseconds{250}};
    how.scatter_seed = state.options.scatter_seed;
    how.introduction.set_protocol_version(session_protocol_version);
    how.introduction.set_kind(session::CALLER);
    how.introduction.set_software(actors_software);
    state.connectors[text] = spawn_connector<Replies>(
      self->system(), caller_actor{self}, std::move(how), state.options.link);
  }
}

void send_soon(caller_ptr self) {
  if (!std::exchange(self->state.is_flush_due, true))
    self->send(self, caf::flush_atom::value);
}

void report_idle(caller_ptr self) {
  if (self->state.on_idle && self->state.router->is_idle())
    std::exchange(self->state.on_idle, {})->deliver(caf::ok_atom::value);
}

void send_requests(caller_ptr self) {
  constexpr std::chrono::milliseconds tick_length{200};
  auto& state = self->state;
  for (const auto& [to, body] : state.router->take_bodies())
    send_body(self, state.sessions.at(to), body);
  if (!state.router->is_idle() && !std::exchange(state.is_tick_due, true))
    self->delayed_send(self, tick_length, caf::tick_atom::value);
}

caller_actor::behavior_type caller(caller_ptr self, caller_options options) {
  self->state.router.emplace(options.id_prefix, options.timeout);
  self->state.options = std::move(options);
  self->set_exit_handler([self](const caf::exit_msg& exit) {
    self->state.router->give_up(
      fail(errc::timeout, "the caller is stopping, so the outcome is unknown"));
    self->quit(exit.reason);
  });
  dial_members(self);
  return {
    [self](const session_up& up, const session_actor& session) {
      self->state.sessions[up.number] = session;
    },
    [self](session_number from, Replies& replies) {
      auto has_standing = replies.has_standing();
      self->state.router->take_replies(from, std::move(replies));
      report_idle(self);
      if (!has_standing)
        return;
      dial_members(self);
      send_soon(self);
    },
    [self](const session_down& down) {
      self->state.sessions.erase(down.number);
      self->state.router->session_ended(down.number);
      send_soon(self);
    },
    [self](const dial_failed& failed) {
      self->state.router->note_obstacle(failed.reason);
    },
    [self](asked& what) {
      if (self->state.is_stopping)
        return what.done(
          answer_with(fail(errc::limit_reached, "this member is stopping")));
      self->state.router->ask(std::move(what), self->clock().now());
      send_soon(self);
    },
    [self](Request& request) -> caf::result<Answer> {
      auto promise = self->make_response_promise<Answer>();
      auto done = [promise](Answer answer) mutable {
        promise.deliver(std::move(answer));
      };
      self->state.router->ask({std::move(request), std::move(done)},
                              self->clock().now());
      send_soon(self);
      return promise;
    },
    [self](await_idle) -> caf::result<caf::ok_atom> {
      auto promise = self->make_response_promise<caf::ok_atom>();
      self->state.on_idle = promise;
      self->state.is_stopping = true;
      report_idle(self);
      return promise;
    },
    [self](caf::tick_atom) {
      self->state.is_tick_due = false;
      self->state.router->tick(self->clock().now());
      report_idle(self);
      send_requests(self);
    },
    [self](caf::flush_atom) {
      self->state.is_flush_due = false;
      send_requests(self);
    },
  };
}

} // namespace

session_limits caller_session_limits() {
  // A new leader announces itself, so a silent one need not be noticed soon.
  session_limits limits;
  limits.ping_interval = std::chrono::seconds{3};
  limits.silence_timeout = std::chrono::seconds{10};
  return limits;
}

caller_actor spawn_caller(caf::actor_system& system, caller_options options) {
  return system.spawn(caller, std::move(options));
}

} // namespace agora::shards
