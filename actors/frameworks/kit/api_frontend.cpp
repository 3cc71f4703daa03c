// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/api_frontend.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/http/viewer_reply.hpp"
#include "runtime/security/project_access.hpp"

namespace agora::kit {

namespace {

/// Whether it may be what makes room in a full state. The handlers of sites
/// refuse those that add something.
bool may_free_room(const api_route& route, const http_request& request) {
  return request.method == "DELETE" || route.action.starts_with("kill_")
         || route.action == "apply_site" || route.action == "apply_job_site";
}

http_response relayed(result<http_response> answer, const std::string& prefix,
                      bool is_read) {
  if (!answer && code_of(answer.error()) == errc::limit_reached)
    return unavailable("Too many requests are being forwarded");
  if (!answer && (is_read || code_of(answer.error()) == errc::unreachable))
    return unavailable("The active scheduler cannot be reached");
  if (!answer)
    return message_response(503,
                            "The active scheduler did not answer; a change "
                            "may or may not have been applied");
  // Another framework's page must not run scripts with this one's origin.
  if (!prefix.empty())
    answer->headers.emplace_back("Content-Security-Policy", "sandbox");
  for (auto& [name, value] : answer->headers)
    if (name == "Location" && value.starts_with('/'))
      value.insert(0, prefix);
  return std::move(*answer);
}

void audit_change(const api_route& route, const api_call& call,
                  const http_response& response) {
  const auto& target = call.request.target;
  auto made = field_value(response.headers, "Location");
  call.node.guard->audit(make_audit_record(
    *call.request.principal, route.action,
    made.empty() ? target.substr(0, target.find('?')) : std::string{made},
    call.node.role));
}

} // namespace

api_frontend::api_frontend(node_description node, scheduler_machine& machine,
                           scheduler_api& api)
  : node_(std::move(node)),
    machine_(machine),
    api_(api),
    routes_(api.routes()) {
  auto ping = [](const api_call&) {
    return route_result{text_response("pong")};
  };
  auto help = [this](const api_call&) {
    return route_result{list_http_routes(routes_)};
  };
  routes_.push_back(
    {"GET", "ping", "ping", permission::none, {ping, route_kind::local}});
  routes_.push_back({"GET",
                     "help",
                     "list_routes",
                     permission::view,
                     {help, route_kind::local}});
}

void api_frontend::set_role(scheduler_role role) {
  role_ = std::move(role);
  auto url = role_.what == scheduler_role::kind::active
               ? node_.url()
               : role_.holder.webui_url();
  if (!url.empty() && (!active_url_ || *active_url_ != url))
    active_url_ = std::make_shared<const std::string>(std::move(url));
  if (role_.what != scheduler_role::kind::active)
    api_.close_streams();
}

void api_frontend::handle(http_request request, const http_reply_ptr& client) {
  ++requests_;
  const auto reply = hiding_private_values(request, client);
  auto target = parse_target(request.target);
  auto bad = target
               ? api_.prepare_target(*target)
               : fail(errc::invalid_argument, "The URL has a malformed escape");
  auto match = bad ? route_match<api_route>{}
                   : find_http_route(routes_, request.method, target->path);
  if (auto denied
      = match.route != nullptr && match.needs() != permission::identify
          ? authorize_route(request.principal, match.needs(), node_.role,
                            match.route->handler.run)
          : authorize(request.principal, match.needs(), node_.role))
    return reply->send(access_response(denied));
  if (match.route == nullptr)
    return reply->send(bad ? message_response(400, text_of(bad))
                           : match.refusal(message_response));
  auto kind = match.route->handler.kind;
  if (kind != route_kind::local && !is_active())
    return forward(std::move(request), kind == route_kind::stream, reply);
  const api_call call{*this,
                      node_,
                      request,
                      reply,
                      std::move(target->query),
                      std::move(match.captures)};
  if (kind == route_kind::state || kind == route_kind::heartbeat)
    run(*match.route, call);
  else if (auto response = match.route->handler.run(call).response)
    reply->send(std::move(*response));
}

void api_frontend::run(const api_route& route, const api_call& call) {
  const auto& request = call.request;
  auto writes = is_change(request);
  if (writes && machine_.commits().bytes() > backlog_bytes)
    return call.reply->send(unavailable("Too many changes wait for the log"));
  if (writes && !may_free_room(route, request)
      && route.handler.kind == route_kind::state)
    if (auto full
        = machine_.commits().budget().check_reserve({0, request.body.size()}))
      return call.reply->send(message_response(507, text_of(full)));
  machine_.settle();
  if (is_authenticated(request.principal))
    machine_.commits().set_requester(request.principal->name());
  auto done = route.handler.run(call);
  machine_.commits().set_requester({});
  AGORA_CHECK(done.response.has_value());
  auto response = std::move(*done.response);
  response.headers.emplace_back(node_.header_prefix + "Leader", node_.url());
  auto is_logged = writes && route.handler.kind != route_kind::heartbeat;
  logfmt::log(is_logged ? spdlog::level::info : spdlog::level::debug,
              "api request action={} target={} peer={} status={}", route.action,
              request.target, request.peer, response.status);
  if (request.principal && is_logged && response.status < 400
      && !done.is_dry_run)
    audit_change(route, call, response);
  if (!writes && !done.awaits_commit)
    return call.reply->send(std::move(response));
  if (done.defer)
    return done.defer(response);
  // A refusal waits too: it may rest on a change that is not durable yet.
  machine_.commits().reply([this, reply = call.reply,
                            response = std::move(response),
                            abdicates = done.abdicates]() mutable {
    reply->send(std::move(response));
    abdicated_ |= abdicates;
  });
}

void api_frontend::forward(http_request request, bool is_stream,
                           const http_reply_ptr& reply) {
  const auto& leader = role_.holder.webui_url();
  // Two standbys that take each other for active must not forward in a loop.
  if (role_.what != scheduler_role::kind::standby || leader.empty()
      || !field_value(request.headers, node_.header_prefix + "Via").empty())
    return reply->send(unavailable("Could not determine the current leader"));
  relay(std::move(request), {leader, node_.role, is_stream}, reply);
}

void api_frontend::relay(http_request request, const relay_destination& to,
                         const http_reply_ptr& reply) {
  // Anything else after the host could make it a URL of another host.
  if (!request.target.starts_with('/'))
    request.target.insert(0, "/");
  proxy_destination next{to.url, request.target};
  next.headers.emplace_back(node_.header_prefix + "Via",
                            "1.1 " + node_.address);
  if (!to.prefix.empty())
    next.owner = to.role.substr(0, to.role.find('/'));
  else
    next.is_replaced = [active = std::weak_ptr{active_url_}] {
      return active.expired();
    };
  http_response redirect{307,
                         {{"Location", to.url + request.target},
                          {node_.header_prefix + "Leader", to.url}}};
  auto given
    = parse_authorization(field_value(request.headers, "Authorization"));
  auto pass_on = [request = std::move(request), next = std::move(next),
                  redirect, to, reply, proxy = std::weak_ptr{proxy_}](
                   const result<session::TokenInfo>& ticket) mutable {
    if (!ticket)
      return reply->send(access_response(ticket.error()));
    next.token = ticket->token();
    if (!next.token.empty())
      redirect.headers.emplace_back("Agora-Ticket", next.token);
    if (to.is_stream)
      return reply->send(std::move(redirect));
    auto translate = [prefix = to.prefix, is_read = !is_change(request)](
                       result<http_response> answer) {
      return relayed(std::move(answer), prefix, is_read);
    };
    if (auto alive = proxy.lock())
      alive->forward(std::move(request), std::move(next), reply, translate);
  };
  if (!node_.guard || !given)
    return pass_on(session::TokenInfo{});
  session::CheckToken wanted;
  wanted.set_ticket_role(to.role);
  node_.guard->options().checker.check({.address = {}, .token = given->token},
                                       wanted, std::move(pass_on));
}

} // namespace agora::kit
