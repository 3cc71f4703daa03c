// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/discovery_api.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/fair_share.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/http/route_table.hpp"
#include "runtime/metrics/latencies.hpp"
#include "runtime/metrics/metric_text.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/security/security_counters.hpp"
#include "runtime/workers/runtime_report.hpp"

#include <algorithm>
#include <array>

namespace agora::discovery {

namespace {

enum class served : uint8_t {
  readiness,
  metrics,
  services,
  requests,
  help,
  forwarded
};

constexpr auto api_routes = std::to_array<http_route<served>>({
  {"GET", "status", "get_status", permission::read_catalog, served::readiness},
  {"GET", "metrics", "read_metrics", permission::view_metrics, served::metrics},
  {"GET", "catalog/*", "read_catalog", permission::read_catalog,
   served::services},
  {"GET", "requests/*", "read_requests", permission::view, served::requests},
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
/// @param is_public An output's error may name a tenant, so it is left out.
http_response status_answer(const discovery_machine& machine, bool is_public) {
  for (const auto& output : machine.outputs())
    if (output.applied.empty() || !output.last.error.empty())
      return refusal(503,
                     output.kind + " is not ready: "
                       + (output.last.error.empty() ? "it has no catalog yet"
                          : is_public               ? "the log says why"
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
  add("refused_services",
      "Services that lack a route or an instance because it is not theirs, or "
      "over a limit.",
      machine.routes().refused());
  add("disputed_services",
      "Services that keep a route only because they had it before.",
      machine.routes().disputed());
  add("sources_down", "Service frameworks that are not being followed.",
      std::ranges::count(machine.sources(), false, &source_state::is_live));
  std::map<fact_source, size_t> roots;
  for (const auto& entry : machine.verifiers())
    ++roots[entry.second.source()];
  add("master_watches_up", "Absent roots whose masters are watched instead.",
      roots[fact_source::masters]);
  add("master_watches_down", "Absent roots whose masters cannot be watched.",
      roots[fact_source::interrupted] + roots[fact_source::lost]);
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
    if (kind != "haproxy")
      continue;
    add(kind + "_reloads_total", "Reloads.", output.last.reloads);
    add("certificate_problems",
        "Hosts whose automatic certificate is absent or not renewed.",
        output.last.certificate_problems);
    if (auto expiry = output.last.certificate_expiry)
      add("certificate_expiry_seconds",
          "Unix time at which the first automatic certificate expires.",
          *expiry);
  }
  return {200,
          {{"Content-Type", "text/plain; version=0.0.4"}},
          to_prometheus_text(all) + to_prometheus_text(security_metrics())
            + latency_metrics_text() + runtime_metrics_text()};
}

bool is_of_project(const catalog::Service& service,
                   const project_scope& project) {
  const auto& app = service.definition();
  return !project
         || (app.tenant() == project.tenant && app.owner().empty()
             && project.contains(app.id()));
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
  auto is_unchecked = uses_tls() && !request.principal;
  auto is_catalog = found.route != nullptr
                    && (found.route->handler == served::services
                        || found.route->handler == served::requests);
  if (is_catalog && is_unchecked)
    return identify(request, reply, machine);
  // Each client reads its own part of the catalog.
  auto role = is_catalog ? scope_of(request.principal) : "";
  auto has_projects = is_catalog && found.route->handler == served::requests;
  if (auto denied
      = has_projects
          ? authorize_in_project(request.principal.get(), found.needs(), role)
          : authorize(request.principal, found.needs(), role))
    return reply->send(access_response(denied));
  if (found.route == nullptr)
    return reply->send(found.refusal(refusal));
  switch (found.route->handler) {
    case served::readiness:
      return reply->send(status_answer(machine, is_unchecked));
    case served::metrics:
      return reply->send(metrics_answer(machine, now));
    case served::help:
      return reply->send(list_http_routes(api_routes));
    case served::forwarded:
      return forward(std::move(request), *target, reply, machine);
    case served::requests:
      return read_requests(*target, request.principal, reply, machine);
    case served::services:
      if (!machine.has_catalog())
        return reply->send(
          refusal(503, "No service framework has answered yet"));
      return read_catalog(*target, request.principal, reply, machine.services(),
                          now);
  }
}

void discovery_api::identify(const http_request& request,
                             const http_reply_ptr& reply,
                             const discovery_machine& machine) {
  identity_.ask(machine.sources().front().url, request,
                [this, request, reply](const result<principal_ptr>& who) {
                  if (!who)
                    return reply->send(access_response(who.error()));
                  auto known = request;
                  known.principal = *who;
                  resume(std::move(known), reply);
                });
}

void discovery_api::read_catalog(const http_target& target,
                                 const principal_ptr& who,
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
      service && is_visible_to(*service, scope_of(who))
        ? json_answer(service_view(*service))
        : refusal(404, "Service '" + name + "' does not exist"));
  }
  auto since = field_value(target.query, "since");
  if (services.has_changes(since, scope_of(who)))
    return reply->send(json_answer(services.view(since, scope_of(who))));
  fair_share open;
  for (const auto& one : watches_)
    open.add(share_owner(one.who.get()));
  if (!open.admits(share_owner(who.get()), watches_limit))
    reply->send(refusal(503, "Too many watches are open"));
  else
    watches_.push_back({reply, services.position(), now + watch_timeout, who});
}

void discovery_api::read_requests(const http_target& target,
                                  const principal_ptr& who,
                                  const http_reply_ptr& reply,
                                  const discovery_machine& machine) {
  auto name = join_words({target.path.begin() + 1, target.path.end()}, "/");
  request_query query{machine.routes().pool_of(name)};
  for (const auto& [key, value] : target.query)
    if (!(key == "after" ? read_decimal(value, query.after)
          : key == "since"
            ? read_decimal(value, query.since)
            : key == "until" && read_decimal(value, query.until)))
      return reply->send(
        refusal(400, "The parameters are the numbers after, since and until"));
  if (auto service = machine.services().find(name);
      !service || !is_visible_to(*service, scope_of(who))
      || !is_of_project(*service, project_of(who)))
    return reply->send(refusal(404, "Service '" + name + "' does not exist"));
  if (!requests || !requests->is_fed())
    return reply->send(
      refusal(409, requests ? "Its HAProxy logs requests once it is restarted"
                            : "It keeps no access log"));
  auto answer = [log = requests, query, reply] {
    reply->send(json_answer(log->read(query)));
  };
  if (!readers_.post(answer, {.owner = share_owner(who.get())}))
    reply->send(refusal(503, "Too many clients read the access log"));
}

void discovery_api::answer_watches(const service_catalog& services,
                                   steady_time now) {
  auto position = services.position();
  // The changes of other tenants do not end a watch.
  for (auto& one : watches_)
    if (one.since != position && !scope_of(one.who).empty()
        && !services.has_changes(one.since, scope_of(one.who)))
      one.since = position;
  std::map<std::pair<std::string, std::string>, http_response> answers;
  std::erase_if(watches_, [&](const watch& one) {
    if (one.since == position && now < one.deadline)
      return !one.reply->is_open();
    auto [answer, is_new] = answers.try_emplace({one.since, scope_of(one.who)});
    if (is_new)
      answer->second = json_answer(services.view(one.since, scope_of(one.who)));
    one.reply->send(answer->second);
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
  // The root decides who may learn that a tenant does not exist.
  auto is_unknown = source == sources.end();
  if (is_unknown && uses_tls() && is_framework_name(name)
      && !name.starts_with('.'))
    source = sources.begin();
  if (source == sources.end())
    return reply->send(refusal(404, "No such framework is being followed"));
  // A tenant must not get the client's token: its root sends it a ticket.
  auto root = std::ranges::find_if(sources, [&](const source_state& one) {
    return one.number == source->root;
  });
  auto via = root != sources.end() && uses_tls() ? root : source;
  if (via->url.empty())
    return reply->send(refusal(503, "The framework has not answered yet"));
  auto path
    = (via != source || is_unknown ? "/tenants/" + std::string{name} : "") + "/"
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
