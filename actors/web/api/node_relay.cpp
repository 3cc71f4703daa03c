// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/node_relay.hpp"

#include "actors/web/destinations.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/messaging/first_exchange.hpp"
#include "runtime/messaging/relay_client.hpp"
#include "runtime/security/revoked_servers.hpp"

#include <thread>

namespace agora::web {

namespace {

constexpr std::chrono::seconds node_timeout{3};

bool is_person(session::Principal::Level level) {
  using session::Principal;
  return level == Principal::ADMIN || level == Principal::OPERATOR
         || level == Principal::VIEWER || level == Principal::INVITED;
}

result<owned_socket> connect_to_member(const session::MasterList& list,
                                       uint32_t number,
                                       std::chrono::seconds timeout) {
  for (const auto& one : list.masters())
    if (auto address = parse_address(one.address());
        address && one.number() == number)
      return tcp_connect(*address, timeout);
  return fail(errc::unreachable, "this master is not a member");
}

/// Tasks listen on the cluster's machines too, but have no such certificate.
bool has_node_certificate(const node_address& to) {
  auto own = process_credentials();
  auto socket = tcp_connect(to, node_timeout);
  if (!own || !*own || !socket)
    return false;
  dialed_connection probe{std::move(*socket), (*own)->tls->make_client()};
  auto has_tls = first_exchange{probe, to, node_timeout}.shake_hands();
  return has_tls && *has_tls && !check_not_revoked(probe.tls->handle());
}

/// Calls `take` with each page of what this master has applied.
template <class Query, class List, class Take>
void read_own_view(master_reader& reader,
                   Query* (session::ToolRequest::*choose)(), Query query,
                   const List& (session::ToolResponse::*part)() const,
                   Take take) {
  query.mutable_page()->set_limit(250);
  do {
    session::ToolRequest request;
    request.set_may_be_old(true);
    *(request.*choose)() = query;
    auto page = reader.ask(std::move(request));
    if (!page)
      return;
    take(((*page).*part)());
    query.mutable_page()->set_after(((*page).*part)().next());
  } while (!query.page().after().empty());
}

std::set<std::string> list_machines(master_reader& reader) {
  std::set<std::string> hosts;
  read_own_view(reader, &session::ToolRequest::mutable_get_agents, {},
                &session::ToolResponse::agents, [&](const auto& page) {
                  for (const auto& one : page.agents())
                    hosts.insert(one.info().hostname());
                });
  session::GetFrameworks query;
  query.set_without_usage(true);
  read_own_view(reader, &session::ToolRequest::mutable_get_frameworks, query,
                &session::ToolResponse::frameworks, [&](const auto& page) {
                  // A tenant chooses its URL, and runs on an agent anyway.
                  for (const auto& one : page.frameworks())
                    if (auto url = split_words(one.info().webui_url(), "/");
                        url.size() > 1 && serves_apps(one)
                        && !one.has_lineage())
                      if (auto address = parse_address(url[1]))
                        hosts.insert(address->host);
                });
  return hosts;
}

} // namespace

bool node_relay::is_machine(const std::string& host) {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds trusted_for{10};
  const std::lock_guard guard{mutex_};
  auto began = clock::now();
  if (began
      < next_listing_
          + (machines_.contains(host) ? trusted_for : std::chrono::seconds{}))
    return machines_.contains(host);
  master_reader reader{node_, nullptr};
  machines_ = list_machines(reader);
  // Requests for unknown hosts get a tenth of a large cluster's master at most.
  next_listing_ = began + 10 * (clock::now() - began);
  return machines_.contains(host);
}

answer node_relay::serve(const exchange& asked, const std::string& wanted) {
  if (ascii_lower(field_value(asked.request.headers, "Upgrade"))
      != relay::protocol)
    return fail(errc::invalid_argument,
                "this route needs the header `Upgrade: agora`");
  // A node is known by its address, and would have this master's here.
  if (const auto& who = asked.who();
      is_authenticated(who) && !is_person(who->level()))
    return fail(errc::permission_denied,
                "the relay is not for the level " + name_of(who->level()));
  auto list = master_reader{node_, nullptr}.masters();
  if (!list)
    return list.error();
  auto is_member = false;
  auto is_on_server = false;
  auto to = parse_address(wanted);
  for (const auto& one : list->masters()) {
    auto address = parse_address(one.address());
    is_member |= one.address() == wanted;
    is_on_server |= to && address && address->host == to->host;
  }
  auto is_node
    = is_member
      || (to && (is_on_server || is_machine(to->host))
          && (!is_authenticated(asked.who()) || has_node_certificate(*to)));
  // The leader may have just died, and the client has other masters to ask.
  constexpr std::chrono::seconds leader_timeout{1};
  auto socket = wanted == "leader"
                  ? connect_to_member(*list, list->leader(), leader_timeout)
                : wanted == "master"
                  ? connect_to_member(*list, list->answered_by(), node_timeout)
                : is_node ? tcp_connect(*to, node_timeout)
                          : fail(errc::not_found, "");
  ++(socket ? opened_ : refused_);
  if (!socket)
    return fail(errc::not_found,
                "no node of this cluster answers at " + quoted_excerpt(wanted));
  asked.reply->switch_protocols(relay::protocol, unique_fd{socket->take()});
  return answered();
}

void node_relay::add_metrics(std::map<std::string, double>& values) const {
  values["master/relays_opened"] = static_cast<double>(opened_);
  values["master/relays_refused"] = static_cast<double>(refused_);
}

} // namespace agora::web
