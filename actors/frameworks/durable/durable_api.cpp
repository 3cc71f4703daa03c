// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/durable/durable_api.hpp"

#include "actors/frameworks/kit/api_frontend.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/metrics/latencies.hpp"
#include "runtime/metrics/metric_text.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/security/security_counters.hpp"
#include "runtime/workers/runtime_report.hpp"

namespace agora::durable {

namespace {

http_response to_http(response answer) {
  auto is_valid = answer.status >= 200 && answer.status < 600;
  for (const auto& [name, value] : answer.headers)
    is_valid = is_valid && is_token(name, "-_", 255) && value.size() <= 4096
               && ascii_lower(name) != "transfer-encoding"
               && value.find_first_of("\r\n") == std::string::npos;
  if (!is_valid)
    return kit::message_response(
      500, "The handler has returned an invalid status or header");
  // A client would take their body for the start of the next response.
  if (answer.status == 204 || answer.status == 304)
    answer.body.clear();
  // A browser must not take a client's text for a page.
  http_fields headers{answer.headers.begin(), answer.headers.end()};
  if (field_value(headers, "Content-Type").empty())
    headers.emplace_back("Content-Type", "text/plain; charset=utf-8");
  return {answer.status, std::move(headers), std::move(answer.body)};
}

request request_of(const kit::api_call& call) {
  const auto& who = call.request.principal;
  request asked{call.captures,
                {call.query.begin(), call.query.end()},
                call.request.body,
                who ? who->name() : ""};
  for (const auto& [name, value] : call.request.headers)
    asked.headers.emplace(ascii_lower(name), value);
  asked.headers.erase("authorization");
  asked.headers.erase("cookie");
  asked.project = project_of(who).group;
  return asked;
}

using responder = std::function<void(const http_response&)>;

/// @returns nothing if it has held a long poll, which `later` will answer.
std::optional<http_response> serve(durable_machine& machine,
                                   const route& target,
                                   const kit::api_call& call,
                                   const responder& later) {
  auto asked = request_of(call);
  auto first = machine.serve(target, asked);
  if (target.method == "GET" && !first.awaits_key.empty()
      && machine.hold(first, [&machine, &target, asked, later] {
           machine.commits().reply(
             std::bind_front(later, to_http(machine.serve(target, asked))));
         }))
    return std::nullopt;
  auto answer = to_http(std::move(first));
  if (answer.status == 500)
    logfmt::warn("route failed action={} answer={}", target.action,
                 answer.body.substr(0, 512));
  return answer;
}

kit::route_result run_route(durable_machine& machine, const route& target,
                            const kit::api_call& call) {
  auto answer = serve(machine, target, call,
                      std::bind_front(&http_reply::send, call.reply));
  kit::route_result done{.response = answer.value_or(http_response{}),
                         .awaits_commit = true};
  if (!answer)
    done.defer = [](const http_response&) {};
  return done;
}

permission permission_of(const route& target) {
  return target.method == "GET" ? permission::view : permission::operate;
}

status authorize_for_projects(const route& target, const kit::api_call& call) {
  const auto* who = call.request.principal.get();
  auto project = project_of(who);
  if (project && !call.captures.empty()
      && !project.contains("/" + call.captures[0]))
    return outside_of(project);
  return authorize_in_project(
    who, permission_of(target),
    project && call.node.is_child_of_root ? "" : call.node.role);
}

kit::route_result run_project_route(durable_machine& machine,
                                    const route& target,
                                    const kit::api_call& call) {
  auto denied = authorize_for_projects(target, call);
  return denied ? kit::route_result{access_response(denied)}
                : run_route(machine, target, call);
}

/// Answers with the route's own status if the scheduler ends before it can. To
/// some clients, the server's 503 means that their request was refused.
struct open_reply {
  open_reply(http_reply_ptr to, int otherwise)
    : reply(std::move(to)),
      answer(kit::message_response(otherwise, "No scheduler is active")) {
    // nop
  }

  open_reply(const open_reply&) = delete;
  open_reply& operator=(const open_reply&) = delete;

  ~open_reply() {
    if (reply)
      reply->send(std::move(answer));
  }

  http_reply_ptr reply;
  http_response answer;
};

kit::route_result run_open_route(durable_machine& machine, const route& target,
                                 const kit::api_call& call) {
  auto open = std::make_shared<open_reply>(call.reply, target.inactive_status);
  if (!call.frontend.is_active()
      || machine.commits().bytes() > kit::api_frontend::backlog_bytes)
    return {};
  const responder send = [open](const http_response& answer) {
    std::exchange(open->reply, nullptr)->send(answer);
  };
  machine.settle();
  if (auto answer = serve(machine, target, call, send))
    machine.commits().reply(std::bind_front(send, std::move(*answer)));
  return {};
}

std::vector<agora::metric> own_metrics(const durable_machine& machine,
                                       const kit::api_frontend& frontend) {
  std::vector<agora::metric> all;
  auto add = [&](const std::string& name, const char* help, auto value) {
    all.push_back(
      {"agora_scheduler_" + name, help, static_cast<double>(value)});
  };
  add("active", "1 for the active scheduler, 0 for any other.",
      frontend.is_active());
  add("api_requests_total", "Requests to the API.", frontend.requests());
  if (!frontend.is_active())
    return all;
  auto counts = machine.tasks().counts();
  add("state_used_ratio", "New work is refused from 0.75.",
      machine.state().fullness());
  add("tasks_waiting", "Tasks without an agent.", counts.waiting);
  add("tasks_placed", "Tasks with an agent.", counts.placed);
  add("tasks_unreachable", "Placed tasks whose agent does not answer.",
      counts.unreachable);
  for (auto [is, name] : {std::pair{verdict::pending, "pending"},
                          {verdict::succeeded, "succeeded"},
                          {verdict::failed, "failed"}}) {
    add("owned_objects", "Its apps and jobs.", machine.owned().count(is));
    all.back().labels = {{"verdict", name}};
  }
  size_t index = 0;
  for (const auto* outcome : {"finished", "failed", "killed", "lost"}) {
    add("tasks_ended_total", "Tasks that have ended.",
        counts.ended.at(index++));
    all.back().labels = {{"outcome", outcome}};
  }
  return all;
}

/// Null if Prometheus takes the names of the metric and of its labels.
const std::string* invalid_name_in(const metric& sample) {
  auto is_valid = [](const std::string& name) {
    return is_token(name, "_", 255) && name[0] > '9';
  };
  for (const auto& label : sample.labels)
    if (!is_valid(label.first))
      return &label.first;
  return is_valid(sample.name) ? nullptr : &sample.name;
}

kit::route_result list_metrics(durable_machine& machine,
                               const kit::api_call& call) {
  auto all = own_metrics(machine, call.frontend);
  auto users = call.frontend.is_active() ? machine.user().metrics()
                                         : std::vector<metric>{};
  // Prometheus refuses a page that has one name in two places.
  std::ranges::stable_sort(users, {}, &metric::name);
  for (const auto& sample : users) {
    if (const auto* bad = invalid_name_in(sample))
      return {kit::message_response(
        500, quoted_excerpt(*bad) + " is no valid name of a metric or label")};
    all.push_back({sample.name,
                   sample.help,
                   sample.value,
                   {sample.labels.begin(), sample.labels.end()}});
  }
  return {http_response{200,
                        {{"Content-Type", kit::prometheus_type}},
                        to_prometheus_text(all)
                          + to_prometheus_text(security_metrics())
                          + latency_metrics_text() + runtime_metrics_text()}};
}

bool is_route_path(const std::string& path) {
  auto parts = split_words(path, "/");
  return path == "/" + join_words(parts, "/")
         && std::ranges::count(parts, "+") <= 1
         && std::ranges::all_of(parts, [](const std::string& part) {
              return part == "?" || part == "+" || is_token(part, "._-~", 255);
            });
}

/// Null if there is none.
const char* mistake_in(const route& one) {
  if (std::ranges::count(split_words("GET POST PUT PATCH DELETE"), one.method)
      == 0)
    return "the method must be GET, POST, PUT, PATCH or DELETE";
  if (!is_route_path(one.path))
    return "the path must be like /items/?, with at most one +";
  if (std::ranges::count(split_words("/? /+ /agora /help /metrics /ping"),
                         one.path.substr(0, one.path.find('/', 1)))
      > 0)
    return "the path must not begin with a wildcard, /agora, /help, /metrics "
           "or /ping";
  if (!is_token(one.action, "._-", 64) || !one.handler)
    return "it needs an action of one word, and a handler";
  if (one.inactive_status < 400 || one.inactive_status > 599)
    return "its inactive_status must be from 400 to 599";
  return nullptr;
}

} // namespace

std::string open_prefix_of(const std::vector<route>& routes) {
  auto found = std::ranges::find_if(routes, &route::is_open);
  return found == routes.end()
           ? ""
           : found->path.substr(0, found->path.find('/', 1));
}

status check_routes(const std::vector<route>& routes) {
  for (const auto& one : routes)
    if (const auto* mistake = mistake_in(one))
      return fail(errc::invalid_config,
                  "route " + one.method + " " + one.path + ": " + mistake);
    else if (one.is_open
             && !(one.path + "/").starts_with(open_prefix_of(routes) + "/"))
      return fail(errc::invalid_config,
                  "all open routes must have the same first segment");
  return {};
}

response json_response(int status, const json_value& body) {
  return {status, to_json(body), {{"Content-Type", "application/json"}}};
}

response error_response(int status, const std::string& message) {
  return json_response(status, json_object{{"message", message}});
}

std::vector<kit::api_route> durable_api::routes() {
  // A program has checked them at its start, but a simulated scheduler has not.
  if (auto bad = check_routes(routes_))
    throw std::invalid_argument{text_of(bad)};
  // By the name and the role, a master knows that it has asked the right
  // server.
  auto explain = [this](const kit::api_call& call) {
    return kit::route_result{kit::json_response(
      json_object{{"name", call.node.name},
                  {"role", call.node.role},
                  {"reasons", to_json_array(machine_.explain())}})};
  };
  std::vector<kit::api_route> all{
    {"GET",
     "metrics",
     "read_metrics",
     permission::view_metrics,
     {std::bind_front(list_metrics, std::ref(machine_)),
      kit::route_kind::local}},
    {"GET", "agora/explain", "explain", permission::view, {explain}}};
  for (const auto& one : routes_)
    if (one.is_open)
      all.push_back(
        {one.method,
         std::string_view{one.path}.substr(1),
         one.action,
         permission::none,
         {std::bind_front(run_open_route, std::ref(machine_), std::cref(one)),
          kit::route_kind::local}});
    else
      all.push_back(
        {one.method,
         std::string_view{one.path}.substr(1),
         one.action,
         one.is_for_projects ? permission::identify : permission_of(one),
         {std::bind_front(one.is_for_projects ? run_project_route : run_route,
                          std::ref(machine_), std::cref(one))}});
  return all;
}

} // namespace agora::durable
