// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/relay_client.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/messaging/first_exchange.hpp"
#include "runtime/messaging/raw_stream.hpp"
#include "runtime/security/node_connector.hpp"
#include "runtime/security/relay_trust.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <netdb.h>
#include <poll.h>
#include <thread>

namespace agora::relay {

namespace {

constexpr std::string_view secure_scheme = "https://";
constexpr std::chrono::seconds connect_timeout{3};
/// The server waits up to 3 s for the node, twice.
constexpr std::chrono::seconds answer_timeout{10};

struct choice {
  std::vector<node_address> masters;
  /// As the user has named it; without a port if there is none.
  node_address server;
  /// The one of its addresses that has relayed last. A name stands for all
  /// servers, and each try of a dead one costs a second.
  std::string last_host;
};

struct choice_slot {
  std::mutex mutex;
  choice value;
};

choice_slot& process_choice() {
  // Never destroyed: detached threads may dial while the process exits.
  static auto* slot = new choice_slot;
  return *slot;
}

choice current() {
  const std::lock_guard guard{process_choice().mutex};
  return process_choice().value;
}

void remember(std::string host) {
  const std::lock_guard guard{process_choice().mutex};
  process_choice().value.last_host = std::move(host);
}

bool is_url(const node_address& address) {
  return address.host.starts_with(secure_scheme);
}

node_address without_scheme(node_address address) {
  if (is_url(address))
    address.host
      = split_words(address.host.substr(secure_scheme.size()), "[]").front();
  return address;
}

result<node_address> parse_url(std::string_view url) {
  std::string rest{url.substr(secure_scheme.size())};
  if (rest.ends_with('/'))
    rest.pop_back();
  auto has_port = rest.find(':', rest.find(']') + 1) != std::string::npos;
  auto plain = parse_address(has_port ? rest : rest + ":443");
  if (!plain || !is_token(plain->host, ".-_:", 253))
    return fail(errc::invalid_argument,
                quoted_excerpt(url)
                  + " is not https://HOST or https://HOST:PORT");
  auto text = ascii_lower(to_string(*plain));
  return node_address{
    std::string{secure_scheme} + text.substr(0, text.rfind(':')), plain->port};
}

std::string peer_host(const owned_socket& socket) {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  auto* any = reinterpret_cast<sockaddr*>(&peer);
  std::array<char, NI_MAXHOST> text{};
  if (::getpeername(socket.get(), any, &size) == 0)
    ::getnameinfo(any, size, text.data(), text.size(), nullptr, 0,
                  NI_NUMERICHOST);
  return text.data();
}

/// A connection to the server, which is verified if it has TLS.
result<dialed_connection> dial_server(const choice& chosen,
                                      const credentials_ptr& credentials) {
  auto server = without_scheme(chosen.server);
  auto socket
    = chosen.last_host.empty()
        ? fail(errc::unreachable, "")
        : tcp_connect({chosen.last_host, server.port}, connect_timeout / 3);
  if (!socket)
    socket = tcp_connect(server, connect_timeout);
  if (!socket)
    return socket.error();
  dialed_connection made{std::move(*socket)};
  if (!credentials && !is_url(chosen.server))
    return made;
  // No CA has this fingerprint, so only those of the machine count.
  tls_context stranger{"none"};
  if (auto bad = credentials ? status{} : stranger.update({}))
    return bad;
  made.tls = (credentials ? *credentials->tls : stranger).make_client();
  ask_for_host(*made.tls, server.host);
  first_exchange first{made, chosen.server, answer_timeout};
  auto has_tls = first.shake_hands();
  if (!has_tls)
    return has_tls.error();
  if (auto bad = *has_tls ? check_relay_certificate(*made.tls, server.host)
                          : fail(errc::unauthenticated, "it has no TLS"))
    return first.failure(errc::unauthenticated,
                         "is not trusted: " + text_of(bad));
  return made;
}

/// Reads the rest of an answer other than 101.
status read_refusal(const first_exchange& first, std::string answer) {
  constexpr size_t body_bytes = 4096;
  auto head = ascii_lower(answer.substr(0, answer.find("\r\n\r\n") + 4));
  auto words = split_words(head, " \r\n");
  auto length = std::ranges::find(words, "content-length:");
  size_t size = 0;
  if (words.end() - length > 1)
    read_decimal(length[1], size);
  while (answer.size() < head.size() + std::min(size, body_bytes)
         && !first.receive(answer)) {
  }
  auto body = parse_json(answer.substr(head.size()));
  auto text = printable(body ? (*body)["message"].text() : "");
  auto code = words.size() > 1 ? words[1] : "";
  if (code == "401" || code == "403")
    return fail(code == "401" ? errc::unauthenticated : errc::permission_denied,
                text);
  if (code == "404" && !(body && (*body)["code"].text() == "not_found"))
    return first.failure(errc::version_mismatch,
                         "is no master that can relay; an older one needs its "
                         "own port, 7050");
  return first.failure(
    errc::unreachable,
    "does not relay: "
      + (text.empty() ? "HTTP status " + printable(code) : text));
}

/// @returns what the node has said already.
result<std::string> ask_to_relay(dialed_connection& connection,
                                 const choice& chosen, const std::string& node,
                                 const std::string& token) {
  constexpr size_t head_bytes = size_t{32} << 10;
  const first_exchange first{connection, chosen.server, answer_timeout};
  auto server = without_scheme(chosen.server);
  auto host = to_string(server);
  auto bad = first.send(
    "GET " + (route + node) + " HTTP/1.1\r\nHost: "
    + (server.port == 443 ? host.substr(0, host.rfind(':')) : host)
    + (token.empty() ? "" : "\r\nAuthorization: Bearer " + token)
    + "\r\nConnection: Upgrade\r\nUpgrade: " + protocol + "\r\n\r\n");
  std::string answer;
  while (!bad && answer.find("\r\n\r\n") == std::string::npos)
    bad = answer.size() < head_bytes
            ? first.receive(answer)
            : first.failure(errc::unreachable, "does not answer in HTTP");
  if (bad)
    return bad;
  if (!answer.starts_with("HTTP/1.1 101 "))
    return read_refusal(first, answer);
  return answer.substr(answer.find("\r\n\r\n") + 4);
}

/// Not socketpair(): libcurl 7.88 calls connect() on a connected socket, and
/// that succeeds only after a non-blocking connect() by TCP.
result<std::pair<unique_fd, unique_fd>> make_loopback_pair() {
  auto listener = tcp_listen("127.0.0.1", 0);
  auto near = listener
                ? tcp_connect({"127.0.0.1", listener->port}, connect_timeout)
                : listener.error();
  if (!near)
    return near.error();
  pollfd arrival{listener->socket.get(), POLLIN, 0};
  ::poll(&arrival, 1, std::chrono::milliseconds{connect_timeout}.count());
  std::array<sockaddr_in, 2> ends{};
  socklen_t size = sizeof(sockaddr_in);
  ::getsockname(near->get(), reinterpret_cast<sockaddr*>(ends.data()), &size);
  unique_fd far{::accept4(arrival.fd, reinterpret_cast<sockaddr*>(&ends[1]),
                          &size, SOCK_CLOEXEC | SOCK_NONBLOCK)};
  // Another user's process may have dialed that port first.
  if (!far || std::memcmp(ends.data(), &ends[1], sizeof(sockaddr_in)) != 0)
    return fail(errc::unreachable, "cannot make a connection on loopback");
  const int on = 1;
  ::setsockopt(far.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return std::pair{unique_fd{near->take()}, std::move(far)};
}

/// A plain socket for the connection, which a thread serves until it ends.
result<unique_fd> as_socket(dialed_connection connection, std::string unread) {
  auto ends = make_loopback_pair();
  if (!ends)
    return ends.error();
  raw_stream stream{std::move(connection.socket), std::move(connection.tls),
                    [](size_t) {
                      return status{};
                    },
                    std::move(unread)};
  auto serve
    = [far = std::move(ends->second), own = std::move(stream)]() mutable {
        // Signals are for the program's own threads.
        sigset_t all;
        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, nullptr);
        static_cast<void>(own.relay(far.get(), far.get()));
      };
  try {
    std::thread{std::move(serve)}.detach();
  } catch (const std::system_error& why) {
    return fail(errc::unreachable, std::string{"no thread: "} + why.what());
  }
  return std::move(ends->first);
}

result<unique_fd> connect_through_server(const std::string& node) {
  // Schedulers name some addresses, and this one goes into a request line.
  auto chosen = current();
  auto is_any = node == to_string(chosen.server);
  if (!is_any && !is_token(node, ".-_:[]", 300))
    return fail(errc::unreachable, quoted_excerpt(node) + " is no address");
  auto credentials = process_credentials();
  auto made
    = credentials ? dial_server(chosen, *credentials) : credentials.error();
  auto unread = made ? ask_to_relay(*made, chosen, is_any ? "master" : node,
                                    *credentials ? (*credentials)->token : "")
                     : made.error();
  remember(unread ? peer_host(made->socket) : "");
  if (!unread)
    return unread.error();
  return as_socket(std::move(*made), std::move(*unread));
}

} // namespace

result<std::vector<node_address>> parse_masters(std::string_view text) {
  text = trim_blanks(text);
  if (!text.starts_with(secure_scheme))
    return parse_addresses(text);
  auto server = parse_url(text);
  if (!server)
    return server.error();
  return std::vector{*server};
}

void choose(const std::vector<node_address>& masters) {
  const std::lock_guard guard{process_choice().mutex};
  auto is_relayed = !masters.empty() && is_url(masters.front());
  process_choice().value
    = {masters, is_relayed ? masters.front() : node_address{}, {}};
  node_connector = is_relayed ? connect_through_server : nullptr;
}

bool adopt(const node_address& master) {
  const std::lock_guard guard{process_choice().mutex};
  auto& chosen = process_choice().value;
  if (chosen.server.port != 0
      || std::ranges::count(chosen.masters, master) == 0)
    return false;
  chosen.server = master;
  node_connector = connect_through_server;
  return true;
}

bool is_server(const node_address& address) {
  return current().server == address;
}

std::string inner_url() {
  auto server = current().server;
  return server.port != 0 ? "http://" + to_string(without_scheme(server)) : "";
}

result<unique_fd> connect_to_server(const std::string& /*ignored*/) {
  auto credentials = process_credentials();
  auto made
    = credentials ? dial_server(current(), *credentials) : credentials.error();
  if (!made)
    return made.error();
  return as_socket(std::move(*made), {});
}

} // namespace agora::relay
