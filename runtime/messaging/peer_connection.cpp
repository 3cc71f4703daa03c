// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/peer_connection.hpp"

#include "runtime/messaging/far_handles.hpp"
#include "runtime/messaging/http_redirect.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/exit_reason.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/make_actor.hpp>
#include <caf/make_counted.hpp>
#include <caf/sec.hpp>

#include <utility>

namespace agora {

namespace {

/// Each connection is a node of its own: what came over one must not name an
/// actor behind another.
caf::node_id name_of(uint64_t connection) {
  caf::node_id::default_data::host_id_type host{};
  host[0] = 1;
  for (size_t i = 0; i < sizeof connection; ++i)
    host[i + 1] = static_cast<uint8_t>(connection >> (8 * i));
  return caf::node_id{
    caf::make_counted<caf::node_id::default_data>(uint32_t{1}, host)};
}

void answer(const caf::strong_actor_ptr& asker, caf::message_id request,
            caf::message what) {
  if (asker)
    asker->enqueue(nullptr, request.response_id(), std::move(what), nullptr);
}

void kill(const caf::weak_actor_ptr& handle, const status& why) {
  if (auto found = handle.lock())
    static_cast<caf::actor_proxy*>(found->get())->kill_proxy(nullptr, why);
}

/// What CAF says of an actor that is out of reach.
status lost() {
  return caf::make_error(caf::exit_reason::remote_link_unreachable);
}

/// An HTTP client must not get a greeting before its answer.
bool greets_late() {
  return process_redirect().port != 0;
}

} // namespace

peer_connection::peer_connection(caf::actor_system& system,
                                 connection_keeper& keeper, uint64_t number,
                                 owned_socket socket, gateway_actor served,
                                 connection_security security)
  : system_(system),
    keeper_(keeper),
    number_(number),
    served_(std::move(served)),
    node_(name_of(number)),
    security_(std::move(security)),
    is_stranger_(security_.guard
                   ? !security_.shown.node
                       && (security_.shown.is_encrypted
                           || !security_.guard->options().allows_plaintext)
                   : static_cast<bool>(security_.refusal)),
    stream_(
      std::move(socket), served_ && !greets_late() ? greeting() : std::string{},
      [this](bool awaits) {
        keeper_.await_room(*this, awaits);
      },
      std::move(security_.below)),
    greeted_(!served_) {
  last_heard_ = std::chrono::steady_clock::now();
}

template <class Proxy, class... Ts>
caf::strong_actor_ptr peer_connection::make_handle(Ts&&... xs) {
  caf::actor_config config;
  return caf::make_actor<Proxy, caf::strong_actor_ptr>(
    system_.next_actor_id(), node_, &system_, config, shared_from_this(),
    std::forward<Ts>(xs)...);
}

gateway_actor peer_connection::gateway() {
  return caf::actor_cast<gateway_actor>(far_side());
}

caf::strong_actor_ptr peer_connection::far_side() {
  // Not within the lock: the handle that is made may be let go of at once.
  auto made = make_handle<far_node>();
  std::lock_guard guard{mutex_};
  if (auto known = far_node_.lock())
    return known;
  far_node_ = made.get();
  return made;
}

// -- sending ------------------------------------------------------------------

template <class Write>
void peer_connection::put(Write write) {
  if (stream_.put(std::move(write)))
    keeper_.flush_soon(shared_from_this());
}

void peer_connection::handle_gone() {
  if (--handles_ == 0 && !served_)
    stream_.finish();
}

void peer_connection::ask(caf::strong_actor_ptr asker, caf::message_id request,
                          const session::OpenSession& what,
                          const session_endpoint& near,
                          caf::strong_actor_ptr gateway) {
  auto opening = what;
  if (auto bad = prepare_request(security_, opening))
    return answer(asker, request, caf::make_message(std::move(bad)));
  auto end = caf::actor_cast<caf::strong_actor_ptr>(near);
  uint64_t number = 0;
  auto has_to_flush = false;
  {
    std::lock_guard guard{mutex_};
    if (!over_) {
      number = ++last_channel_;
      channels_[number].near = end;
      questions_.emplace(number, question{asker, request, std::move(gateway)});
      handle_made();
      // Within the lock: requests arrive in the order of their numbers.
      has_to_flush = stream_.put([&](std::string& out) {
        put_open(out, number, opening);
      });
    }
  }
  if (number == 0)
    return answer(
      asker, request,
      caf::make_message(caf::make_error(caf::sec::request_receiver_down)));
  if (has_to_flush)
    keeper_.flush_soon(shared_from_this());
  watch(end, number);
}

void peer_connection::accept(uint64_t channel,
                             const session::SessionOpened& what,
                             const session_endpoint& near) {
  auto end = caf::actor_cast<caf::strong_actor_ptr>(near);
  {
    std::lock_guard guard{mutex_};
    --opening_;
    // Whoever asked has ended meanwhile: the session learns it from its handle.
    auto found = channels_.find(channel);
    if (found == channels_.end())
      return;
    found->second.near = end;
  }
  put([&](std::string& out) {
    put_opened(out, channel, what);
  });
  watch(end, channel);
}

void peer_connection::refuse(uint64_t channel, const status& why) {
  {
    std::lock_guard guard{mutex_};
    --opening_;
    channels_.erase(channel);
  }
  put([&](std::string& out) {
    put_refused(out, channel, why);
  });
}

void peer_connection::send(uint64_t channel, const session_frame& what) {
  put([&](std::string& out) {
    put_frame(out, channel, what);
  });
}

void peer_connection::watch(const caf::strong_actor_ptr& near,
                            uint64_t number) {
  near->get()->attach_functor(
    [weak = weak_from_this(), number](const caf::error& why) {
      if (auto self = weak.lock())
        self->near_ended(number, why);
    });
}

void peer_connection::near_ended(uint64_t number, const status& why) {
  // Let go of outside the lock.
  session_ends ended;
  question unanswered;
  {
    std::lock_guard guard{mutex_};
    auto found = channels_.find(number);
    if (found == channels_.end())
      return;
    ended = std::move(found->second);
    channels_.erase(found);
    if (auto asked = questions_.find(number); asked != questions_.end()) {
      unanswered = std::move(asked->second);
      questions_.erase(asked);
    }
  }
  put([&](std::string& out) {
    put_ended(out, number, why);
  });
  if (!served_)
    handle_gone();
}

// -- receiving ----------------------------------------------------------------

status peer_connection::read(std::string& scratch) {
  if (!is_stranger_)
    last_heard_ = std::chrono::steady_clock::now();
  return stream_.read(scratch, [this](std::string_view& bytes) {
    auto size = bytes.size();
    if (is_stranger_ && stranger_sent_ + size > stranger_bytes)
      return fail(errc::too_large,
                  "the peer sends too much before it has authenticated");
    auto bad = take(bytes);
    stranger_sent_ += size - bytes.size();
    return bad;
  });
}

status peer_connection::take(std::string_view& bytes) {
  if (!greeted_) {
    if (bytes.size() < greeting_bytes)
      return {};
    if (greets_late()) {
      auto is_http = bytes.starts_with("GET /");
      if (is_http && bytes.size() < stranger_bytes
          && bytes.find("\r\n\r\n") == std::string_view::npos)
        return {};
      stream_.put([&](std::string& out) {
        out += is_http
                 ? process_redirect().answer(bytes, security_.guard != nullptr)
                 : greeting();
      });
      flush();
    }
    if (auto bad = judge_greeting(bytes.substr(0, greeting_bytes)))
      return bad;
    bytes.remove_prefix(greeting_bytes);
    greeted_ = true;
  }
  for (;;) {
    auto next = take_parcel(bytes);
    if (!next)
      return std::move(next.error());
    if (!*next)
      return {};
    if (auto bad = take(**next))
      return bad;
  }
}

status peer_connection::take(const parcel& one) {
  auto is_answer
    = one.kind == parcel_kind::opened || one.kind == parcel_kind::refused;
  if (served_ ? is_answer : one.kind == parcel_kind::open)
    return fail(errc::malformed_message, "who dials asks for sessions, and the "
                                         "other side answers");
  switch (one.kind) {
    case parcel_kind::open:
      return take_open(one);
    case parcel_kind::opened:
      return take_opened(one);
    case parcel_kind::refused:
      return take_refused(one);
    case parcel_kind::frame:
      return take_frame(one);
    case parcel_kind::stream:
      if (served_ && !is_stranger_ && last_channel_ == 0) {
        auto raw = stream_.release();
        keeper_.take_stream(raw, std::string{one.content});
      }
      return fail(errc::session_lost, "the peer has asked for a stream");
    case parcel_kind::ended:
      far_ended(one.channel, read_reason(one.content));
      return {};
  }
  return fail(errc::malformed_message, "a parcel is of no known kind");
}

status peer_connection::take_open(const parcel& one) {
  auto request = caf::make_message_id(one.channel);
  if (one.channel <= last_channel_
      || request.request_id().integer_value() != one.channel)
    return fail(errc::malformed_message,
                "the peer asks for a session that it cannot have");
  session::OpenSession what;
  if (!what.ParseFromArray(one.content.data(),
                           static_cast<int>(one.content.size())))
    return fail(errc::malformed_message, "a request for a session is damaged");
  auto far = make_handle<far_session>(one.channel);
  auto is_too_much = false;
  {
    std::lock_guard guard{mutex_};
    // The node ends, or the connection was abandoned just now.
    if (over_)
      return fail(errc::session_lost, "the connection is over");
    last_channel_ = one.channel;
    is_too_much = opening_ >= opening_limit;
    if (!is_too_much) {
      ++opening_;
      channels_[one.channel].far = far.get();
    }
  }
  if (is_too_much) {
    put([&](std::string& out) {
      put_refused(
        out, one.channel,
        fail(errc::limit_reached, "too many sessions are asked for at once"));
    });
    return {};
  }
  what.clear_principal();
  if (security_.guard)
    admit(one.channel, std::move(what), far);
  else if (security_.refusal)
    refuse(one.channel, security_.refusal);
  else
    ask_gateway(one.channel, std::move(what), far);
  return {};
}

void peer_connection::admit(uint64_t channel, session::OpenSession what,
                            const caf::strong_actor_ptr& far) {
  auto shown = security_.shown;
  shown.token = std::exchange(*what.mutable_token(), {});
  auto kind = what.kind();
  admit_session(security_, shown, kind,
                [self = shared_from_this(), channel, what, far,
                 shown](const result<principal_ptr>& who) mutable {
                  if (!who)
                    return self->refuse(channel, who.error());
                  self->is_stranger_ = false;
                  auto lease = self->security_.guard->watch(
                    shown,
                    [weak = std::weak_ptr{self}, channel,
                     end = caf::weak_actor_ptr{far.get()}](const status& why) {
                      if (auto connection = weak.lock())
                        connection->near_ended(channel, why);
                      kill(end, why);
                    });
                  {
                    std::lock_guard guard{self->mutex_};
                    if (auto found = self->channels_.find(channel);
                        found != self->channels_.end())
                      found->second.lease = std::move(lease);
                  }
                  *what.mutable_principal() = **who;
                  self->ask_gateway(channel, std::move(what), far);
                });
}

void peer_connection::ask_gateway(uint64_t channel, session::OpenSession what,
                                  const caf::strong_actor_ptr& far) {
  caf::actor_cast<caf::strong_actor_ptr>(served_)->enqueue(
    caf::make_mailbox_element(far_side(), caf::make_message_id(channel), {},
                              std::move(what),
                              caf::actor_cast<session_endpoint>(far)),
    nullptr);
}

peer_connection::question peer_connection::take_question(uint64_t number) {
  std::lock_guard guard{mutex_};
  auto found = questions_.find(number);
  if (found == questions_.end())
    return {};
  auto asked = std::move(found->second);
  questions_.erase(found);
  return asked;
}

status peer_connection::take_opened(const parcel& one) {
  session::SessionOpened what;
  if (!what.ParseFromArray(one.content.data(),
                           static_cast<int>(one.content.size())))
    return fail(errc::malformed_message, "the answer of a gateway is damaged");
  auto asked = take_question(one.channel);
  // It was given up meanwhile.
  if (!asked.asker)
    return {};
  auto far = make_handle<far_session>(one.channel);
  auto known = false;
  {
    std::lock_guard guard{mutex_};
    auto found = channels_.find(one.channel);
    known = found != channels_.end();
    if (known)
      found->second.far = far.get();
  }
  if (known)
    answer(asked.asker, asked.request,
           caf::make_message(std::move(what),
                             caf::actor_cast<session_endpoint>(far)));
  return {};
}

status peer_connection::take_refused(const parcel& one) {
  auto why = read_reason(one.content);
  if (!why)
    why = fail(errc::unreachable, "the node there is shutting down");
  auto asked = take_question(one.channel);
  answer(asked.asker, asked.request, caf::make_message(std::move(why)));
  return {};
}

status peer_connection::take_frame(const parcel& one) {
  auto frame = read_frame(one.content);
  if (!frame)
    return std::move(frame.error());
  caf::strong_actor_ptr near;
  {
    std::lock_guard guard{mutex_};
    auto found = channels_.find(one.channel);
    if (found != channels_.end())
      near = found->second.near;
  }
  // It may have ended, which the peer does not know yet.
  if (near)
    near->enqueue(caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                            std::move(*frame)),
                  nullptr);
  return {};
}

void peer_connection::far_ended(uint64_t number, const status& why) {
  caf::weak_actor_ptr far;
  {
    std::lock_guard guard{mutex_};
    auto found = channels_.find(number);
    if (found == channels_.end())
      return;
    far = found->second.far;
  }
  kill(far, why ? why : lost());
}

void peer_connection::end() {
  decltype(channels_) channels;
  decltype(questions_) questions;
  caf::weak_actor_ptr node;
  {
    std::lock_guard guard{mutex_};
    if (std::exchange(over_, true))
      return;
    channels.swap(channels_);
    questions.swap(questions_);
    node = far_node_;
  }
  stream_.cut();
  for (auto& [number, one] : channels)
    kill(one.far, lost());
  for (auto& [number, one] : questions)
    answer(one.asker, one.request,
           caf::make_message(caf::make_error(caf::sec::request_receiver_down)));
  kill(node, lost());
}

bool peer_connection::is_abandoned(std::chrono::steady_clock::time_point now) {
  std::lock_guard guard{mutex_};
  return channels_.empty()
         && now - last_heard_.load()
              > (is_stranger_ ? stranger_timeout : idle_limit);
}

} // namespace agora
