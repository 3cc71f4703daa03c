// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/node_dialer.hpp"

#include "runtime/contract/codes.hpp"
#include "runtime/messaging/first_exchange.hpp"
#include "runtime/messaging/relay_client.hpp"
#include "runtime/messaging/wire_format.hpp"
#include "runtime/security/node_connector.hpp"

namespace agora {

namespace {

result<owned_socket> connect_to_node(const node_address& to,
                                     std::chrono::milliseconds timeout) {
  auto* connect = node_connector.load();
  if (connect == nullptr)
    return tcp_connect(to, timeout);
  auto relayed = connect(to_string(to));
  if (!relayed)
    return relayed.error();
  return owned_socket{relayed->release()};
}

/// @returns the first bytes of the peer, who says no more until it is asked.
result<std::string> exchange_greetings(const first_exchange& first) {
  auto bad = first.send(greeting());
  std::string theirs;
  while (!bad && theirs.size() < greeting_bytes)
    bad = first.receive(theirs, greeting_bytes - theirs.size());
  if (bad)
    return bad;
  return theirs.substr(0, greeting_bytes);
}

} // namespace

// NOLINTNEXTLINE(misc-no-recursion): once without credentials, once relayed.
result<dialed_connection>
dial_node(const node_address& to, const credentials_ptr& credentials,
          std::chrono::milliseconds connect_timeout,
          std::chrono::milliseconds handshake_timeout) {
  auto socket = connect_to_node(to, connect_timeout);
  if (!socket)
    return socket.error();
  dialed_connection made{std::move(*socket)};
  first_exchange first{made, to, handshake_timeout};
  if (credentials) {
    made.tls = credentials->tls->make_client(to_string(to));
    auto has_tls = first.shake_hands();
    if (!has_tls)
      return has_tls.error();
    if (!*has_tls && credentials->allows_plaintext)
      return dial_node(to, nullptr, connect_timeout, handshake_timeout);
    if (!*has_tls)
      return first.failure(errc::unauthenticated,
                           std::string{codes::no_tls_mark}
                             + "; for a cluster without --secure, unset "
                               "AGORA_CA_FILE and AGORA_TOKEN");
    auto node = made.tls->peer();
    if (!node)
      return first.failure(errc::unauthenticated,
                           "is not trusted: " + text_of(node.error()));
    made.peer = node->level();
    made.name = node->id();
    made.token = made.peer == session::Principal::MASTER
                   ? credentials->token
                   : ticket_for(to_string(to));
  }
  auto theirs = exchange_greetings(first);
  if (!theirs)
    return theirs.error();
  if (theirs->starts_with("HTTP/") && relay::adopt(to))
    return dial_node(to, credentials, connect_timeout, handshake_timeout);
  if (auto bad = judge_greeting(*theirs))
    return first.failure(code_of(bad), text_of(bad));
  return made;
}

} // namespace agora
