// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/relay_client.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/messaging/first_exchange.hpp"
#include "runtime/messaging/first_reachable.hpp"
#include "runtime/messaging/loopback_pump.hpp"
#include "runtime/security/node_connector.hpp"
#include "runtime/security/relay_trust.hpp"

#include <algorithm>

namespace agora::relay {

namespace {

constexpr std::string_view secure_scheme = "https://";
constexpr std::chrono::seconds connect_timeout{3};
/// With the connection. The server waits up to 3 s for the node, twice.
constexpr std::chrono::seconds answer_timeout{12};

struct choice {
  std::vector<node_address> masters;
  /// As the user has named it; without a port if there is none.
  node_address server;
  /// Its numeric addresses. A name stands for all servers, so one that has
  /// relayed comes first, and one that has failed last.
  std::vector<std::string> hosts;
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

/// One connection to the server, up to its first answer.
class server_call {
public:
  server_call() = default;
  server_call(const server_call&) = delete;
  server_call& operator=(const server_call&) = delete;

  ~server_call() {
    const std::lock_guard guard{process_choice().mutex};
    auto& hosts = process_choice().value.hosts = std::move(chosen_.hosts);
    if (std::erase(hosts, host_) > 0)
      hosts.insert(has_served_ ? hosts.begin() : hosts.end(), host_);
  }

  /// Without `verifies`, any certificate passes.
  status dial(const credentials_ptr& credentials, bool verifies = true) {
    if (chosen_.hosts.empty())
      chosen_.hosts = numeric_hosts_of(server_.host);
    if (chosen_.hosts.empty())
      return first_.failure(errc::unreachable, "has no address in DNS");
    auto reached
      = connect_to_first(chosen_.hosts, server_.port, connect_timeout);
    if (!reached)
      return first_.failure(errc::unreachable,
                            "does not answer: " + text_of(reached.error()));
    host_ = reached->host;
    connection_.socket = std::move(reached->socket);
    if (!credentials && !is_url(chosen_.server))
      return {};
    // No CA has this fingerprint, so only those of the machine count.
    tls_context stranger{"none"};
    if (auto bad = credentials ? status{} : stranger.update({}))
      return bad;
    connection_.tls
      = (credentials ? *credentials->tls : stranger).make_client();
    ask_for_host(*connection_.tls, server_.host);
    auto has_tls = first_.shake_hands();
    if (!has_tls)
      return has_tls.error();
    auto bad
      = !*has_tls
          ? fail(errc::unauthenticated, std::string{"it "} + codes::no_tls_mark)
        : verifies ? check_relay_certificate(*connection_.tls, server_.host)
                   : status{};
    return bad ? first_.failure(errc::unauthenticated,
                                "is not trusted: " + text_of(bad))
               : bad;
  }

  /// @param headers Each ends with CRLF.
  /// @returns what follows the head of an answer with the status `wanted`.
  result<std::string> get(const std::string& path, const std::string& headers,
                          const std::string& wanted) {
    constexpr size_t answer_bytes = size_t{256} << 10;
    auto host = to_string(server_);
    auto bad = first_.send(
      "GET " + path + " HTTP/1.1\r\nHost: "
      + (server_.port == 443 ? host.substr(0, host.rfind(':')) : host) + "\r\n"
      + headers + "\r\n");
    std::string answer;
    while (!bad && !is_whole(answer))
      bad
        = answer.size() < answer_bytes
            ? first_.receive(answer)
            : first_.failure(errc::unreachable, "does not answer as a master");
    if (bad)
      return bad;
    auto code = answer.substr(answer.find(' ') + 1, wanted.size());
    answer.erase(0, answer.find(end_of_head) + end_of_head.size());
    has_served_ = code == wanted;
    if (code != wanted)
      return refusal(code, answer);
    return answer;
  }

  result<unique_fd> take_socket(std::string unread) {
    has_served_ = true;
    return as_socket(std::move(connection_), std::move(unread));
  }

private:
  static constexpr std::string_view end_of_head = "\r\n\r\n";

  static bool is_whole(const std::string& answer) {
    auto end = answer.find(end_of_head);
    auto words = split_words(ascii_lower(answer.substr(0, end)), " \r\n");
    auto length = std::ranges::find(words, "content-length:");
    size_t size = 0;
    if (words.end() - length > 1)
      read_decimal(length[1], size);
    return end != std::string::npos
           && answer.size() - end - end_of_head.size() >= size;
  }

  status refusal(const std::string& code, const std::string& text) const {
    auto parsed = parse_json(text);
    auto body = parsed ? *parsed : json_value{};
    auto reason = printable(body["message"].text());
    if (code == "401" || code == "403")
      return fail(code == "401" ? errc::unauthenticated
                                : errc::permission_denied,
                  reason.empty() ? "the server refuses this client" : reason);
    if (code == "404" && body["code"].is_null())
      return first_.failure(errc::version_mismatch,
                            "is no master that can relay");
    return first_.failure(
      errc::unreachable,
      "says: " + (reason.empty() ? "HTTP status " + printable(code) : reason));
  }

  choice chosen_ = current();
  node_address server_ = without_scheme(chosen_.server);
  std::string host_;
  bool has_served_ = false;
  dialed_connection connection_;
  first_exchange first_{connection_, chosen_.server, answer_timeout};
};

result<unique_fd> open_relay(const std::string& target) {
  auto own = process_credentials();
  server_call call;
  if (auto bad = own ? call.dial(*own) : own.error())
    return bad;
  auto token = *own ? (*own)->token : "";
  auto unread
    = call.get(route + target,
               (token.empty() ? "" : "Authorization: Bearer " + token + "\r\n")
                 + "Connection: Upgrade\r\nUpgrade: " + protocol + "\r\n",
               "101");
  if (!unread)
    return unread.error();
  return call.take_socket(std::move(*unread));
}

result<unique_fd> connect_through_server(const std::string& node) {
  if (node == to_string(current().server)) {
    // A server that is cut off from the leader thereby goes last.
    auto leader = open_relay("leader");
    return leader || code_of(leader.error()) != errc::unreachable
             ? std::move(leader)
             : open_relay("master");
  }
  // Schedulers name some addresses, and this one goes into a request line.
  if (!is_token(node, ".-_:[]", 300))
    return fail(errc::unreachable, quoted_excerpt(node) + " is no address");
  return open_relay(node);
}

} // namespace

result<std::vector<node_address>> parse_masters(std::string_view text) {
  text = trim_blanks(text);
  if (!text.starts_with(secure_scheme)) {
    auto all = parse_addresses(text);
    if (all || text.find(',') != std::string_view::npos)
      return all;
    return fail(code_of(all.error()),
                text_of(all.error()) + "; a cluster's name is https://NAME");
  }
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
  auto own = process_credentials();
  server_call call;
  if (auto bad = own ? call.dial(*own) : own.error())
    return bad;
  return call.take_socket({});
}

result<std::string> read_ca(bool verifies) {
  server_call call;
  if (auto bad = call.dial(nullptr, verifies))
    return bad;
  return call.get("/agora/v1/ca", "", "200");
}

} // namespace agora::relay
