// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/discovery_api.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/metrics/metric_text.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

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

} // namespace

void discovery_api::handle(http_request request, const http_reply_ptr& reply,
                           const discovery_machine& machine, steady_time now) {
  auto target = parse_target(request.target);
  if (!target)
    return reply->send(refusal(400, "The URL has a malformed escape"));
  const auto& path = target->path;
  auto whole = join_words(path, "/");
  // The service framework decides on what is forwarded to it.
  auto needs
    = whole == "metrics" ? permission::view_metrics : permission::read_catalog;
  if (auto denied
      = authorize(request.principal,
                  whole.starts_with("api/") ? permission::identify : needs))
    return reply->send(access_response(denied));
  if (whole == "api/state" || whole == "api/services"
      || whole.starts_with("api/services/"))
    forward(std::move(request), *target, reply, machine);
  else if (whole != "status" && whole != "metrics"
           && (path.empty() || path[0] != "catalog"))
    reply->send(refusal(404, "URI not found"));
  else if (request.method != "GET" && request.method != "HEAD")
    reply->send(refusal(405, "Method not allowed"));
  else if (whole == "status")
    reply->send(status_answer(machine));
  else if (whole == "metrics")
    reply->send(metrics_answer(machine, now));
  else if (!machine.has_catalog())
    reply->send(refusal(503, "No service framework has answered yet"));
  else
    read_catalog(*target, reply, machine.services(), now);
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
  request.target = via->url
                   + (via != source ? "/tenants/" + source->framework : "")
                   + "/" + percent_encode(join_words(target.path, "/"));
  // The client's token, never this process's own.
  auto given
    = parse_authorization(field_value(request.headers, "Authorization"));
  request.headers = {{"Content-Type", "application/json"}};
  forwarder_.send(
    std::move(request), with_credentials({}, given ? given->token : ""),
    [reply](result<http_response> answer) {
      if (!answer)
        return reply->send(refusal(503, "The service framework did not answer: "
                                          + text_of(answer.error())));
      std::erase_if(answer->headers, [](const auto& header) {
        auto key = ascii_lower(header.first);
        return key != "content-type" && key != "agora-warning"
               && key != "retry-after" && key != "allow";
      });
      reply->send(std::move(*answer));
    });
}

} // namespace agora::discovery
