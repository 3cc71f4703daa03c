// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/discovery_api.hpp"

#include "runtime/http/request_authentication.hpp"
#include "runtime/http/route_table.hpp"
#include "runtime/metrics/metric_text.hpp"
#include "runtime/security/client_credentials.hpp"

#include <algorithm>
#include <array>

namespace agora::discovery {

namespace {

enum class served : uint8_t { readiness, metrics, services, help, forwarded };

constexpr auto api_routes = std::to_array<http_route<served>>({
  {"GET", "status", "get_status", permission::read_catalog, served::readiness},
  {"GET", "metrics", "read_metrics", permission::view_metrics, served::metrics},
  {"GET", "catalog/*", "read_catalog", permission::read_catalog,
   served::services},
  {"GET", "help", "list_routes", permission::read_catalog, served::help},
  // The service framework decides on what is forwarded to it.
  {"", "api/state", "forward", permission::identify, served::forwarded},
  {"", "api/services/*", "forward", permission::identify, served::forwarded},
});

http_response json_answer(const json_value& body, int code = 200) {
  return {code, {{"Content-Type", "application/json"}}, to_json(body)};
}

http_response refusal(int code, const std::string& message) {
  return json_answer(json_object{{"message", message}}, code);
}

/// Bamboo's health check: whether every output has the catalog.
http_response status_answer(const discovery_machine& machine) {
  for (const auto& output : machine.outputs())
    if (output.applied.empty() || !output.last.error.empty())
      return refusal(503,
                     output.kind + " is not ready: "
                       + (output.last.error.empty() ? "it has no catalog yet"
                                                    : output.last.error));
  return {200, {{"Content-Type", "text/plain"}}, "OK"};
}

http_response metrics_answer(const discovery_machine& machine,
                             steady_time now) {
  std::vector<metric> all;
  auto add = [&](const std::string& name, const char* help, auto value) {
    all.push_back(
      {"agora_discovery_" + name, help, static_cast<double>(value)});
  };
  const auto& oldest
    = *std::ranges::min_element(machine.sources(), {}, &source_state::heard_at);
  add("services", "Services in the catalog.", machine.services().size());
  add("ready_instances", "Instances that get traffic.",
      machine.services().ready_instances());
  add("silent_instances", "Instances that fail the checks of this balancer.",
      machine.services().silent_instances());
  add("sources_down", "Service frameworks that are not being followed.",
      std::ranges::count(machine.sources(), false, &source_state::is_live));
  add("catalog_age_seconds",
      "Since the catalog was last known to be current, or since the start.",
      std::chrono::duration<double>{now - oldest.heard_at}.count());
  for (const auto& output : machine.outputs()) {
    const auto& kind = output.kind;
    add(kind + "_up", "1 if its last update had no error.",
        !output.applied.empty() && output.last.error.empty());
    add(kind + "_updates_total", "Batches of changes applied.", output.updates);
    add(kind + "_update_delay_seconds_total",
        "The sum of their delays, from arrival until applied.",
        output.delay_sum.count());
    add(kind + "_last_update_delay_seconds", "The delay of the last batch.",
        output.last_delay.count());
    if (kind == "haproxy")
      add(kind + "_reloads_total", "Reloads.", output.last.reloads);
  }
  return {200,
          {{"Content-Type", "text/plain; version=0.0.4"}},
          to_prometheus_text(all)};
}

http_response forwarded_answer(result<http_response> answer) {
  if (!answer)
    return refusal(503, "The service framework did not answer: "
                          + text_of(answer.error()));
  keep_fields(answer->headers,
              {"content-type", "agora-warning", "retry-after", "allow"});
  return std::move(*answer);
}

} // namespace

void discovery_api::handle(http_request request, const http_reply_ptr& reply,
                           const discovery_machine& machine, steady_time now) {
  auto target = parse_target(request.target);
  if (!target)
    return reply->send(refusal(400, "The URL has a malformed escape"));
  auto found = find_http_route(api_routes, request.method, target->path);
  if (auto denied = authorize(request.principal, found.needs()))
    return reply->send(access_response(denied));
  if (found.route == nullptr)
    return reply->send(found.refusal(refusal));
  switch (found.route->handler) {
    case served::readiness:
      return reply->send(status_answer(machine));
    case served::metrics:
      return reply->send(metrics_answer(machine, now));
    case served::help:
      return reply->send(list_http_routes(api_routes));
    case served::forwarded:
      return forward(std::move(request), *target, reply, machine);
    case served::services:
      if (!machine.has_catalog())
        return reply->send(
          refusal(503, "No service framework has answered yet"));
      return read_catalog(*target, reply, machine.services(), now);
  }
}

void discovery_api::read_catalog(const http_target& target,
                                 const http_reply_ptr& reply,
                                 const service_catalog& services,
                                 steady_time now) {
  for (const auto& parameter : target.query)
    if (parameter.first != "since" || target.path.size() > 1)
      return reply->send(refusal(400, "Only /catalog has a parameter: since"));
  if (target.path.size() > 1) {
    auto name = join_words({target.path.begin() + 1, target.path.end()}, "/");
    auto service = services.find(name);
    return reply->send(
      service ? json_answer(service_view(*service))
              : refusal(404, "Service '" + name + "' does not exist"));
  }
  auto since = field_value(target.query, "since");
  if (since != services.position())
    reply->send(json_answer(services.view(since)));
  else if (watches_.size() >= watches_limit)
    reply->send(refusal(503, "Too many watches are open"));
  else
    watches_.push_back({reply, std::string{since}, now + watch_timeout});
}

void discovery_api::answer_watches(const service_catalog& services,
                                   steady_time now) {
  auto position = services.position();
  std::map<std::string, http_response> answers;
  std::erase_if(watches_, [&](const watch& one) {
    if (one.since == position && now < one.deadline)
      return !one.reply->is_open();
    if (!answers.contains(one.since))
      answers[one.since] = json_answer(services.view(one.since));
    one.reply->send(answers[one.since]);
    return true;
  });
}

void discovery_api::forward(http_request request, const http_target& target,
                            const http_reply_ptr& reply,
                            const discovery_machine& machine) {
  auto name = field_value(target.query, "framework");
  const auto& sources = machine.sources();
  auto source = name.empty()
                  ? sources.begin()
                  : std::ranges::find(sources, name, &source_state::framework);
  if (source == sources.end())
    return reply->send(refusal(404, "No such framework is being followed"));
  // A tenant must not get the client's token: its root sends it a ticket.
  auto root = std::ranges::find_if(sources, [&](const source_state& one) {
    return one.number == source->root;
  });
  auto via = root != sources.end() && uses_tls() ? root : source;
  if (via->url.empty())
    return reply->send(refusal(503, "The framework has not answered yet"));
  auto path = (via != source ? "/tenants/" + source->framework : "") + "/"
              + percent_encode(join_words(target.path, "/"));
  // The client's token, never this process's own.
  auto given
    = parse_authorization(field_value(request.headers, "Authorization"));
  request.headers = {{"Content-Type", "application/json"}};
  proxy_.forward(std::move(request),
                 {.origin = via->url,
                  .target = path,
                  .token = given ? given->token : "",
                  .owner = source->framework},
                 reply, forwarded_answer);
}

} // namespace agora::discovery
