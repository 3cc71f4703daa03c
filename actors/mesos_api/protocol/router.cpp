// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/protocol/router.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/security/project_access.hpp"

#include <cctype>

namespace agora::mesos {

namespace {

bool is_identifier(const std::string& text) {
  return is_token(text, "_$.", 128) && std::isdigit(text.front()) == 0
         && text.front() != '.';
}

/// A page of another site could read JSONP, which has no Origin header, and
/// gets the password that the browser remembers. An app on a neighbouring
/// domain counts as the same site, and is no more trusted.
bool is_cross_site(const http_request& request) {
  auto site = field_value(request.headers, "Sec-Fetch-Site");
  return (site == "cross-site" || site == "same-site")
         && field_value(request.headers, "Sec-Fetch-Mode") != "navigate";
}

} // namespace

void router::add(std::string_view path, permission needs, lane where,
                 route_handler handle, std::string_view methods) {
  routes_.insert(
    std::ranges::lower_bound(routes_, path, {}, &route_entry::pattern),
    route_entry{methods, path, path, needs, {where, std::move(handle)}});
}

const router::route_entry* router::take_route(exchange& asked) const {
  constexpr size_t longest_route = 3;
  auto& path = asked.target.path;
  for (auto length = std::min(path.size(), longest_route); length > 0;
       --length) {
    auto prefix = std::span{path}.first(length);
    auto found = find_http_route(routes_, asked.request.method, prefix);
    if (!found.allowed.empty())
      found = find_http_route(routes_, found.allowed.front(), prefix);
    if (found.route != nullptr) {
      path.erase(path.begin(), path.begin() + static_cast<ptrdiff_t>(length));
      return found.route;
    }
  }
  return nullptr;
}

void router::dispatch(http_request request, http_reply_ptr reply) {
  auto target = parse_target(request.target);
  if (!target)
    return reply->send(text_response(400, "The URL has a malformed escape"));
  exchange asked{std::move(request), std::move(*target), std::move(reply)};
  finish(asked, route(asked));
}

answer router::route(exchange& asked) {
  if (is_cross_site(asked.request))
    return fail(errc::permission_denied, "Cross-site requests are refused");
  if (auto callback = asked.query("jsonp");
      !callback.empty() && !is_identifier(callback))
    return fail(errc::invalid_argument, "jsonp must be an identifier");
  auto& path = asked.target.path;
  if (!path.empty() && (path[0] == "master" || path[0] == "slave(1)"))
    path.erase(path.begin());
  if (const auto* found = take_route(asked)) {
    if (auto denied
        = authorize_route(asked.who(), found->needs, scope_of(asked.who()),
                          found->handler.handle))
      return denied;
    if (auto refusal = check_method(asked.request, found->methods))
      return *refusal;
    const auto& [where, handle] = found->handler;
    return where == lane::direct ? handle(asked)
                                 : run(where, std::move(asked), handle);
  }
  // Browsers get the web UI, and other clients the list of endpoints.
  if (path.empty()
      && std::ranges::count(routes_, std::string_view{"ui"},
                            &route_entry::pattern)
           > 0
      && field_value(asked.request.headers, "Accept").starts_with("text/html"))
    return http_response{307, {{"Location", "/ui/"}}};
  if (auto denied = asked.check_access(permission::identify))
    return denied;
  auto is_help = path.empty() || path[0] == "help";
  std::string text = is_help ? "Endpoints:" : "No such endpoint. There are:";
  for (const auto& one : routes_)
    text.append("\n/").append(one.pattern);
  auto response = text_response(is_help ? 200 : 404, text);
  if (!is_help)
    response.headers.emplace_back(codes::error_header, codes::unknown_request);
  return response;
}

http_response router::run(lane where, exchange asked, route_handler handle) {
  auto reply = asked.reply;
  auto& waiting = where == lane::logs ? logs_ : attached_;
  auto& lasting = where == lane::download ? downloads_ : waiting;
  auto& slow = where == lane::bulk ? bulk_ : lasting;
  auto& other = where == lane::login ? logins_ : slow;
  auto& pool = where == lane::quick ? quick_ : other;
  auto owner = where == lane::login
                 ? asked.request.peer
                 : share_owner(asked.request.principal.get());
  if (!pool.post(
        [this, asked = std::move(asked), handle = std::move(handle)]() mutable {
          if (asked.reply->is_open())
            finish(asked, handle(asked));
        },
        {.owner = owner}))
    reply->send(text_response(503, "Too many requests are waiting"));
  return answered();
}

void router::finish(exchange& asked, answer outcome) const {
  if (!outcome && code_of(outcome.error()) == errc::not_leader && not_leader_)
    outcome = not_leader_(asked);
  if (!outcome)
    asked.reply->send(response_for(outcome.error()));
  else if (outcome->status != answered().status)
    asked.reply->send(std::move(*outcome));
}

} // namespace agora::mesos
