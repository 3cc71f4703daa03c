// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/cluster_api.hpp"

#include "actors/web/api/answer_codec.hpp"
#include "actors/web/api/api_document.hpp"
#include "actors/web/api/backup_route.hpp"
#include "actors/web/api/node_relay.hpp"
#include "actors/web/api/route_binding.hpp"
#include "actors/web/api/runtime_survey.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/security/client_credentials.hpp"

namespace agora::web {

namespace {

using table_entry = http_route<const api_route*>;

/// api_routes, in the form that find_http_route takes.
struct matching_table {
  matching_table() {
    for (const auto& route : api_routes()) {
      auto parts = split_words(route.path(), "/");
      for (auto& part : parts)
        if (part.starts_with('{'))
          part = part.ends_with("_id}") ? "?" : "+";
      entries.push_back({route.method(),
                         patterns.emplace_back(join_words(parts, "/")),
                         route.name, permission_of(route), &route});
    }
  }

  std::deque<std::string> patterns;
  std::vector<table_entry> entries;
};

/// What the tool takes from its login, and an HTTP client need not know.
void add_defaults(const exchange& asked, session::ToolRequest& request) {
  if (request.has_set_secret() && !request.set_secret().has_role())
    request.mutable_set_secret()->set_role(
      scope_of(asked.who()).empty() ? "*" : scope_of(asked.who()));
  if (auto given = parse_authorization(
        field_value(asked.request.headers, "Authorization"));
      given && request.has_end_login())
    request.set_end_login(given->token);
}

answer serve_row(const master_handles& node, const api_route& route,
                 const std::vector<std::string>& captures,
                 master_reader& reader, const exchange& asked) {
  auto key = idempotency_key_of(asked);
  auto request = key ? bind_request(route, captures, asked.target.query,
                                    asked.request.body)
                     : key.error();
  if (!request)
    return request.error();
  if (request->has_read_backup())
    return send_backup(node, asked);
  add_defaults(asked, *request);
  if (!key->empty() && class_of(*request) == tool_request_class::change)
    request->set_idempotency_key(*key);
  auto response = reader.ask(std::move(*request));
  auto text = response
                ? encode_answer(route, std::move(*response), asked.target.query)
                : response.error();
  if (!text)
    return text.error();
  return uncached_json(std::move(*text));
}

/// The master decides on access, and audits it, as for the tool.
answer dispatch(const leader_routes& leader, exchange& asked) {
  static const matching_table table;
  if (asked.target.path.empty())
    return list_http_routes(table.entries);
  auto found
    = find_http_route(table.entries, asked.request.method, asked.target.path);
  if (found.route == nullptr || found.route->handler->row.empty())
    return found.refusal([](int code, const std::string& text) {
      return text_response(code, text
                                   + "; GET /agora/v1 lists the routes, and "
                                     "apps and jobs are below /services/");
    });
  const auto& route = *found.route->handler;
  auto for_read = route.row == "read_backup" ? lane::download : lane::bulk;
  return leader.routes.run(route.method() == "GET" ? for_read : lane::quick,
                           std::move(asked),
                           leader.at_leader(std::bind_front(
                             serve_row, leader.node, route, found.captures)));
}

const api_route& route_named(std::string_view name) {
  auto routes = api_routes();
  auto route = std::ranges::find(routes, name, &api_route::name);
  AGORA_CHECK(route != routes.end());
  return *route;
}

/// It is no secret, and a client needs it before it can show a token.
answer send_ca(const exchange&) {
  auto own = process_credentials();
  if (!own || !*own)
    return fail(errc::not_found, "this master runs without --secure");
  return http_response{200,
                       {{"Content-Type", "application/x-pem-file"}},
                       (*own)->tls->material().ca};
}

} // namespace

leader_routes::row beside_twin(std::string_view twin, const char* methods,
                               const char* path, lane where,
                               leader_routes::handler handle) {
  const auto& route = route_named(twin);
  const auto* row = row_of(route);
  auto is_for_projects = row != nullptr && row->for_project != nullptr;
  return {methods,          path, permission_of(route), where, is_for_projects,
          std::move(handle)};
}

result<session::ToolResponse>
ask_twin(master_reader& reader, const exchange& asked, std::string_view twin,
         http_fields parameters, const std::string& body) {
  const auto& route = route_named(twin);
  std::vector<std::string> captures;
  if (route.path().find('{') != std::string_view::npos)
    captures.push_back(std::exchange(parameters.at(0).second, {}));
  std::erase_if(parameters, [](const auto& parameter) {
    return parameter.second.empty();
  });
  auto request = bind_request(route, captures, parameters, body);
  if (!request)
    return request.error();
  add_defaults(asked, *request);
  return reader.ask(std::move(*request));
}

answer serve_twin(std::string_view twin, master_reader& reader,
                  const exchange& asked) {
  auto whole = route_named(twin);
  whole.page_keys = {};
  auto response = ask_twin(reader, asked, twin);
  auto text = response ? encode_answer(whole, std::move(*response), {})
                       : response.error();
  return text ? answer{uncached_json(std::move(*text))} : text.error();
}

result<std::string> idempotency_key_of(const exchange& asked) {
  constexpr size_t key_bytes = 256;
  auto key = field_value(asked.request.headers, "Idempotency-Key");
  if (key.size() > key_bytes)
    return fail(errc::invalid_argument,
                "an Idempotency-Key has at most 256 bytes");
  return std::string{key};
}

std::function<void(std::map<std::string, double>&)>
add_cluster_api(const leader_routes& leader, const std::string& version) {
  auto& routes = leader.routes;
  routes.add("agora/v1", permission::identify, lane::direct,
             std::bind_front(dispatch, leader));
  routes.add("agora/v1/ca", permission::none, lane::direct, send_ca, "GET");
  routes.add(
    "agora/v1/openapi.json", permission::identify, lane::bulk,
    [version](const exchange&) {
      return uncached_json(to_json(make_api_document(version)));
    },
    "GET");
  add_runtime_survey(leader);
  auto relay = std::make_shared<node_relay>(leader.node);
  routes.add(
    "agora/v1/relay", permission::identify, lane::attached,
    [relay](const exchange& asked) {
      return relay->serve(asked, join_words(asked.target.path, "/"));
    },
    "GET");
  return std::bind_front(&node_relay::add_metrics, relay);
}

} // namespace agora::web
