// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/api_frontend.hpp"

#include "actors/frameworks/service/api/service_metrics.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/metrics/metric_text.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>

namespace agora::service {

namespace {

/// Changes are refused while this much waits for the log.
constexpr size_t write_backlog_bytes = size_t{64} << 20;

http_response relayed(result<http_response> answer, const std::string& prefix,
                      bool is_read) {
  if (!answer && (is_read || code_of(answer.error()) == errc::unreachable))
    return unavailable("The active scheduler cannot be reached");
  if (!answer)
    return message_response(503,
                            "The active scheduler did not answer; a change "
                            "may or may not have been applied");
  std::erase_if(answer->headers, [](const auto& header) {
    auto name = ascii_lower(header.first);
    return name == "connection" || name == "content-length"
           || name == "x-content-type-options" || name == "set-cookie"
           || name.starts_with("access-control-");
  });
  // A tenant's page must not run scripts with the root's origin.
  if (!prefix.empty())
    answer->headers.emplace_back("Content-Security-Policy", "sandbox");
  for (auto& [name, value] : answer->headers)
    if (name == "Location" && value.starts_with('/'))
      value.insert(0, prefix);
  return std::move(*answer);
}

/// By its path, or by the name that it has in the catalog.
const v1::FrameworkStatus* find_tenant(const service_machine& machine,
                                       const std::string& name) {
  for (const auto& [path, one] : machine.directory.tenants_by_path())
    if (path == name || framework_name_of(path) == name)
      return one;
  return nullptr;
}

http_response stream_redirect(const std::string& url,
                              const std::string& scheduler,
                              const std::string& ticket) {
  http_response response{307,
                         {{"Location", url}, {"X-Marathon-Leader", scheduler}}};
  if (!ticket.empty())
    response.headers.emplace_back("Agora-Ticket", ticket);
  return response;
}

} // namespace

api_frontend::api_frontend(node_description node, std::string epoch)
  : node_(std::move(node)), events_(epoch), catalog_events_(epoch) {
  node_.epoch = std::move(epoch);
}

void api_frontend::set_role(scheduler_role role) {
  role_ = std::move(role);
  auto url = role_.what == scheduler_role::kind::active
               ? node_.url()
               : role_.holder.webui_url();
  if (!url.empty() && (!active_url_ || *active_url_ != url))
    active_url_ = std::make_shared<const std::string>(std::move(url));
  if (role_.what != scheduler_role::kind::active) {
    events_.close_all();
    catalog_events_.close_all();
  }
}

void api_frontend::handle(http_request request, const http_reply_ptr& reply,
                          service_machine* machine) {
  ++requests_;
  if (role_.what != scheduler_role::kind::active)
    machine = nullptr;
  auto routed = find_route(request);
  if (auto denied = authorize(request.principal,
                              routed.route != nullptr ? routed.route->needs()
                                                      : permission::identify,
                              node_.role))
    return reply->send(access_response(denied));
  if (routed.route == nullptr)
    return reply->send(std::move(routed.refusal));
  auto kind = routed.route->kind;
  if (kind == route_kind::ping)
    reply->send(text_response("pong"));
  else if (kind == route_kind::metrics)
    reply->send(metrics(request, machine));
  else if (machine == nullptr)
    forward(std::move(request), *routed.route, reply);
  else if (kind == route_kind::events || kind == route_kind::recent_events)
    open_stream(request, routed, reply, *machine);
  else if (kind == route_kind::catalog_events)
    open_catalog_stream(request, reply);
  else if (kind == route_kind::tenant)
    forward_to_tenant(std::move(request), reply, *machine);
  else
    run(request, std::move(routed), reply, *machine);
}

void api_frontend::run(const http_request& request, routed_request routed,
                       const http_reply_ptr& reply, service_machine& machine) {
  const auto& route = *routed.route;
  auto& commits = machine.context.commits;
  if (route.writes() && commits.bytes() > write_backlog_bytes)
    return reply->send(unavailable("Too many changes wait for the log"));
  machine.settle();
  api_call call{machine, node_, request, std::move(routed.query),
                std::move(routed.captures)};
  auto response = run_route(route, call);
  response.headers.emplace_back("X-Marathon-Leader", node_.url());
  spdlog::log(route.writes() && route.kind != route_kind::heartbeat
                ? spdlog::level::info
                : spdlog::level::debug,
              "api request action={} target={} peer={} status={}", route.action,
              request.target, request.peer, response.status);
  if (request.principal && route.writes() && route.kind != route_kind::heartbeat
      && response.status < 400 && !call.flag("dryRun")) {
    auto made = field_value(response.headers, "Location");
    node_.guard->audit(make_audit_record(
      *request.principal, route.action,
      made.empty() ? request.target.substr(0, request.target.find('?'))
                   : std::string{made},
      node_.role));
  }
  if (!route.writes() && !call.awaits_commit)
    return reply->send(std::move(response));
  if (!call.awaits_master.empty())
    return machine.frameworks.await_master(
      call.awaits_master, [reply, response](const std::string& refusal) {
        reply->send(refusal.empty() ? response
                                    : message_response(422, refusal));
      });
  // A refusal waits too: it may rest on a change that is not durable yet.
  commits.reply([this, reply, response = std::move(response),
                 abdicates = call.abdicates]() mutable {
    reply->send(std::move(response));
    abdicated_ |= abdicates;
  });
}

void api_frontend::open_stream(const http_request& request,
                               const routed_request& routed,
                               const http_reply_ptr& reply,
                               service_machine& machine) {
  std::set<std::string> types;
  for (const auto& [name, value] : routed.query)
    if (name == "event_type")
      types.insert(value);
  if (routed.route->kind == route_kind::recent_events)
    return reply->send(
      {200, {{"Content-Type", "text/event-stream"}}, events_.recent(types)});
  note_detached(machine);
  if (events_.subscribe(reply, std::move(types),
                        field_value(request.headers, "Last-Event-ID"),
                        request.peer))
    machine.context.publish("event_stream_attached",
                            {{"remoteAddress", request.peer}});
  else
    reply->send(unavailable("Too many event streams are open"));
}

void api_frontend::open_catalog_stream(const http_request& request,
                                       const http_reply_ptr& reply) {
  auto last_id = field_value(request.headers, "Last-Event-ID");
  catalog_events_.take_detached();
  if (!catalog_events_.resumes_after(last_id))
    reply->send(message_response(
      410, "Cannot resume after this Last-Event-ID; read /agora/catalog"));
  else if (!catalog_events_.subscribe(reply, {}, last_id, request.peer))
    reply->send(unavailable("Too many event streams are open"));
  else
    catalog_events_.keep_alive();
}

void api_frontend::note_detached(service_machine& machine) {
  for (const auto& peer : events_.take_detached())
    machine.context.publish("event_stream_detached", {{"remoteAddress", peer}});
}

void api_frontend::keep_streams_alive(service_machine* machine) {
  if (machine != nullptr)
    note_detached(*machine);
  events_.keep_alive();
  catalog_events_.keep_alive();
}

void api_frontend::publish(std::vector<service_event> events,
                           const CallbackRecord& callbacks) {
  auto changes
    = std::stable_partition(events.begin(), events.end(), [](const auto& one) {
        return one.type != catalog_event_type;
      });
  catalog_events_.publish({changes, events.end()});
  events.erase(changes, events.end());
  events_.publish(events);
  callbacks_.publish(callbacks, events);
}

void api_frontend::forward(http_request request, const api_route& route,
                           const http_reply_ptr& reply) {
  const auto& leader = role_.holder.webui_url();
  if (role_.what != scheduler_role::kind::standby || leader.empty()
      || !field_value(request.headers, "X-Marathon-Via").empty())
    return reply->send(unavailable("Could not determine the current leader"));
  relay(std::move(request), leader, node_.role,
        route.kind == route_kind::events
          || route.kind == route_kind::catalog_events,
        {}, reply);
}

void api_frontend::forward_to_tenant(http_request request,
                                     const http_reply_ptr& reply,
                                     const service_machine& machine) {
  auto path = parse_target(request.target).value_or(http_target{}).path;
  auto rest = std::find_if(path.begin() + 1, path.end(), is_api_segment);
  auto name = join_words({path.begin() + 1, rest}, "/");
  if (!machine.context.table.scope.is_root || rest == path.end())
    return reply->send(
      message_response(404, "URI not found; a root serves /tenants/NAME/v2"));
  if (!machine.directory.is_known())
    return reply->send(
      unavailable("The master has not listed the tenants yet"));
  const auto* tenant = find_tenant(machine, name);
  auto role = tenant != nullptr ? tenant->lineage().declaration().role() : "";
  if (auto denied
      = authorize(request.principal, permission::view_metrics, role);
      denied && authorize(request.principal, permission::read_catalog, role))
    return reply->send(access_response(denied));
  if (tenant == nullptr)
    return reply->send(not_found("Tenant", name));
  // Another scheduler may have its last address by now.
  if (tenant->state() != v1::FrameworkStatus::CONNECTED
      || !is_http_url(tenant->webui_url())
      || (is_authenticated(request.principal)
          && !tenant->webui_url().starts_with("https://")))
    return reply->send(
      unavailable("The scheduler of tenant '" + name + "' is not subscribed"));
  auto inner = "/" + percent_encode(join_words({rest, path.end()}, "/"));
  request.target.replace(0, request.target.find('?'), inner);
  relay(std::move(request), tenant->webui_url(), role,
        inner == "/v2/events" || inner == "/agora/catalog/events",
        "/tenants/" + name, reply);
}

void api_frontend::relay(http_request request, const std::string& to,
                         const std::string& role, bool is_stream,
                         const std::string& prefix,
                         const http_reply_ptr& reply) {
  // Anything else after the host could make it a URL of another host.
  if (!request.target.starts_with('/'))
    request.target.insert(0, "/");
  request.target.insert(0, to);
  auto given
    = parse_authorization(field_value(request.headers, "Authorization"));
  std::erase_if(request.headers, [](const auto& header) {
    auto name = ascii_lower(header.first);
    return name != "accept" && name != "content-type";
  });
  request.headers.emplace_back("X-Marathon-Via", "1.1 " + node_.address);
  http_client_options options;
  // A tenant's silent scheduler is noticed by the timeout of a new connection.
  if (!prefix.empty())
    request.headers.emplace_back("Connection", "close");
  else
    options.is_replaced = [active = std::weak_ptr{active_url_}] {
      return active.expired();
    };
  auto pass_on = [request = std::move(request), options, to, is_stream, prefix,
                  reply, proxy = std::weak_ptr{proxy_}](
                   const result<session::TokenInfo>& ticket) {
    if (!ticket)
      return reply->send(access_response(ticket.error()));
    if (is_stream)
      return reply->send(stream_redirect(request.target, to, ticket->token()));
    if (auto client = proxy.lock())
      client->send(request, with_credentials(options, ticket->token()),
                   [reply, prefix, is_read = request.method == "GET"](
                     result<http_response> answer) {
                     reply->send(relayed(std::move(answer), prefix, is_read));
                   });
  };
  if (!node_.guard || !given)
    return pass_on(session::TokenInfo{});
  session::CheckToken wanted;
  wanted.set_ticket_role(role);
  node_.guard->options().checker.check({.address = {}, .token = given->token},
                                       wanted, std::move(pass_on));
}

http_response api_frontend::metrics(const http_request& request,
                                    const service_machine* machine) const {
  std::vector<metric> all{
    {"active", "1 for the active scheduler, 0 for any other.",
     machine != nullptr ? 1.0 : 0.0},
    {"api_requests_total", "Requests to the API.",
     static_cast<double>(requests_)},
    {"event_streams", "Open event streams.",
     static_cast<double>(events_.streams())},
    {"events_total", "Events published.",
     static_cast<double>(events_.published())},
    {"callback_failures_total", "Events not delivered to a callback.",
     static_cast<double>(callbacks_.undelivered())}};
  if (machine != nullptr)
    add_state_metrics(all, *machine);
  for (auto& one : all)
    one.name.insert(0, "agora_services_");
  if (request.target.find("/prometheus") == std::string::npos
      && field_value(request.headers, "Accept").find("text/plain")
           == std::string::npos)
    return json_response(metrics_as_json(all));
  if (machine != nullptr)
    add_framework_metrics(all, machine->directory);
  return {200,
          {{"Content-Type", "text/plain; version=0.0.4"}},
          to_prometheus_text(all)};
}

} // namespace agora::service
