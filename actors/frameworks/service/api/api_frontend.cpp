// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/api_frontend.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/metrics/metric_text.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>

namespace agora::service {

namespace {

/// Changes are refused while this much waits for the log.
constexpr size_t write_backlog_bytes = size_t{64} << 20;

/// Retry-After tells the client that nothing was done.
http_response unavailable(const std::string& why) {
  auto response = message_response(503, why);
  response.headers.emplace_back("Retry-After", "1");
  return response;
}

void add_state_metrics(std::vector<metric>& all,
                       const service_machine& machine) {
  const auto& table = machine.context.table;
  std::array<size_t, 2> services{};
  size_t running = 0;
  size_t unhealthy = 0;
  size_t queued = 0;
  for (const auto& [id, service] : table.services) {
    services.at(service.is_pod() ? 1 : 0)
      += service.target() != nullptr ? 1 : 0;
    for (const auto& [instance_id, which] : service.instances) {
      running += which.is_running() ? 1 : 0;
      unhealthy += which.healthy() == false ? 1 : 0;
    }
  }
  for (const auto& entry : machine.launches.demands())
    queued += entry.second.count;
  auto add = [&](const char* name, const char* help, size_t value) {
    all.push_back({name, help, static_cast<double>(value)});
  };
  add("apps", "Apps that are defined.", services[0]);
  add("pods", "Pods that are defined.", services[1]);
  add("deployments", "Deployments that are running.", table.deployments.size());
  add("instances_wanted", "Instances that definitions ask for.",
      table.total().instances);
  add("instances_running", "Instances that are running.", running);
  add("instances_unhealthy", "Instances that fail a health check.", unhealthy);
  add("instances_queued", "Instances that wait for an offer.", queued);
  add("task_failures_total", "Tasks that have failed.",
      machine.instances.failures());
  add("balancers", "Discovery processes that drains wait for.",
      table.balancers.size());
  add("drain_timeouts_total", "Instances killed before they were drained.",
      machine.instances.drain_timeouts());
}

/// Marathon's own form.
json_value metrics_as_json(const std::vector<metric>& all) {
  json_object gauges;
  json_object counters;
  for (const auto& one : all) {
    auto is_counter = one.name.ends_with("_total");
    (is_counter ? counters : gauges)
      .emplace_back(one.name,
                    json_object{{is_counter ? "count" : "value", one.value}});
  }
  return json_object{{"version", "4.0.0"},
                     {"gauges", std::move(gauges)},
                     {"counters", std::move(counters)},
                     {"histograms", json_object{}},
                     {"meters", json_object{}},
                     {"timers", json_object{}}};
}

http_response relayed(result<http_response> answer) {
  if (!answer && code_of(answer.error()) == errc::unreachable)
    return unavailable("The active scheduler cannot be reached");
  if (!answer)
    return message_response(503,
                            "The active scheduler did not answer; a change "
                            "may or may not have been applied");
  std::erase_if(answer->headers, [](const auto& header) {
    auto name = ascii_lower(header.first);
    return name == "connection" || name == "content-length"
           || name == "x-content-type-options";
  });
  return std::move(*answer);
}

} // namespace

api_frontend::api_frontend(node_description node, std::string epoch)
  : node_(std::move(node)), events_(epoch), catalog_events_(epoch) {
  node_.epoch = std::move(epoch);
}

void api_frontend::set_role(scheduler_role role) {
  role_ = std::move(role);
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
  response.headers.emplace_back("X-Marathon-Leader", "http://" + node_.address);
  spdlog::log(route.writes() && route.kind != route_kind::heartbeat
                ? spdlog::level::info
                : spdlog::level::debug,
              "api request action={} target={} peer={} status={}", route.action,
              request.target, request.peer, response.status);
  if (!route.writes() && !call.awaits_commit)
    return reply->send(std::move(response));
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
  // Anything else after the host could make it a URL of another host.
  if (!request.target.starts_with('/'))
    request.target.insert(0, "/");
  request.target.insert(0, leader);
  if (route.kind == route_kind::events
      || route.kind == route_kind::catalog_events)
    return reply->send(
      {307, {{"Location", request.target}, {"X-Marathon-Leader", leader}}});
  std::erase_if(request.headers, [](const auto& header) {
    auto name = ascii_lower(header.first);
    return name != "accept" && name != "content-type";
  });
  request.headers.emplace_back("X-Marathon-Via", "1.1 " + node_.address);
  proxy_.send(std::move(request), {}, [reply](result<http_response> answer) {
    reply->send(relayed(std::move(answer)));
  });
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
  return {200,
          {{"Content-Type", "text/plain; version=0.0.4"}},
          to_prometheus_text(all)};
}

} // namespace agora::service
