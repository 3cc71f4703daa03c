// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/destinations.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/validation/framework_roles.hpp"

namespace agora::web {

namespace {

/// What follows the id in the path.
std::string inner_route(const exchange& asked) {
  const auto& path = asked.target.path;
  return path.empty() ? "" : join_words({path.begin() + 1, path.end()}, "/");
}

bool is_event_stream(const exchange& asked) {
  auto path = "/" + join_words(asked.target.path, "/");
  return path.ends_with("/v2/events") || path.ends_with("/agora/job-events");
}

proxy_destination make_destination(const exchange& asked, std::string origin,
                                   std::string ticket) {
  const auto& target = asked.request.target;
  auto route = inner_route(asked);
  return {std::move(origin),
          "/" + percent_encode(route)
            + target.substr(std::min(target.find('?'), target.size())),
          std::move(ticket), is_event_stream(asked)};
}

std::string scheme_for(const exchange& asked) {
  return is_authenticated(asked.who()) ? "https://" : "http://";
}

/// Any framework can have the label, so it opens no other route.
bool asks_durable_scheduler(const exchange& asked,
                            const session::FrameworkSummary& framework) {
  return asked.request.method == "GET" && inner_route(asked) == "agora/explain"
         && has_label(framework.info(), durable_label);
}

/// A durable scheduler has no /v2/info, and names itself in its explanation.
/// So the check is the only request, and always answers the client.
void read_only_explanation(proxy_destination& to,
                           const session::FrameworkSummary& framework) {
  to.check_target = "/agora/explain";
  to.check = [name = framework.info().name(), role = role_of(framework),
              origin = to.origin](const result<http_response>& got) {
    auto said = parse_json(got && got->status == 200 ? got->body : "");
    // The reason would tell a tenant which ports the master can reach.
    if (!said || !(*said)["role"].is<std::string>()
        || (*said)["role"].text() != (role == "*" ? "" : role)
        || (*said)["name"].text() != name)
      return text_response(502, "The framework's scheduler does not answer at "
                                  + origin);
    json_array reasons;
    for (const auto& one : (*said)["reasons"].items())
      reasons.emplace_back(one.text());
    return http_response{200, inert_headers("application/json"),
                         to_json(json_object{{"reasons", std::move(reasons)}})};
  };
}

/// As the admin tool does: the tenant that is named, or the root with the
/// default name, or the only root, or the tenant of the caller's role.
/// @returns the framework's id.
result<std::string> choose_scheduler(const session::FrameworkList& all,
                                     const std::string& tenant,
                                     const std::string& role) {
  std::map<std::string, std::string> roots;
  std::string own;
  for (const auto& one : all.frameworks()) {
    if (!serves_apps(one) || one.state() == "ended")
      continue;
    if (!one.has_lineage())
      roots[one.info().name()] = one.info().id().value();
    else if (tenant.empty() ? role_of(one) == role
                            : one.lineage().path() == tenant)
      own = one.info().id().value();
  }
  if (tenant.empty() && (roots.contains("services") || roots.size() == 1))
    return roots.size() == 1 ? roots.begin()->second : roots["services"];
  if (!own.empty())
    return own;
  return fail(errc::not_found,
              tenant.empty() ? "there is no one service framework; name it in "
                               "/agora/services/FRAMEWORK_ID"
                             : "there is no tenant " + tenant);
}

} // namespace

std::string role_of(const session::FrameworkSummary& framework) {
  return framework.has_lineage() ? framework.lineage().declaration().role()
                                 : scope_of(framework.info());
}

result<std::string> ticket_for(master_reader& reader,
                               const session::FrameworkSummary& framework,
                               bool only_views) {
  auto role = role_of(framework);
  session::ToolRequest request;
  request.mutable_check_token()->set_ticket_only_views(only_views);
  // No operator's token is limited to "*", so that stands for the cluster.
  request.mutable_check_token()->set_ticket_role(
    role == "*" && !framework.has_lineage() ? "" : role);
  auto issued = reader.ask(std::move(request));
  if (!issued)
    return issued.error();
  return issued->token().token();
}

bool serves_apps(const session::FrameworkSummary& framework) {
  return framework.has_lineage()
           ? framework.lineage().declaration().has_tenancy()
           : framework.key()
               == std::string{service_key_prefix} + framework.info().name();
}

result<proxy_destination> services_destination(master_reader& reader,
                                               const exchange& asked) {
  auto parts = split_words(inner_route(asked), "/");
  if (parts.empty() || (parts[0] != "v2" && parts[0] != "agora")
      || std::ranges::count(parts, "..") > 0)
    return fail(errc::not_found, "only FRAMEWORK/v2/... and "
                                 "FRAMEWORK/agora/... are forwarded");
  auto all = reader.frameworks();
  if (!all)
    return all.error();
  for (const auto& one : all->frameworks()) {
    if (one.info().id().value() != asked.target.path[0]
        || (!serves_apps(one) && !asks_durable_scheduler(asked, one)))
      continue;
    // Another program may have its last address by now.
    if (one.state() != "connected")
      return fail(errc::unreachable, "its scheduler is not subscribed");
    auto ticket = is_authenticated(asked.who())
                    ? ticket_for(reader, one)
                    : result<std::string>{std::string{}};
    if (!ticket)
      return ticket.error();
    auto to = make_destination(asked, one.info().webui_url(), *ticket);
    // By the top role: a tenant can add addresses and tenants below it.
    auto role = role_of(one);
    to.owner = "role " + role.substr(0, role.find('/'));
    if (serves_apps(one))
      require_framework(to, one.info().id().value(), asked.who());
    else
      read_only_explanation(to, one);
    return to;
  }
  return fail(errc::not_found, "no service framework has this id");
}

result<proxy_destination> own_services_destination(master_reader& reader,
                                                   const exchange& asked) {
  const auto& path = asked.target.path;
  auto names_tenant = path.size() > 2 && path[0] == "tenants";
  auto rest
    = std::find_if(path.begin() + (names_tenant ? 2 : 0), path.end(),
                   [&](const std::string& part) {
                     return !names_tenant || part == "v2" || part == "agora";
                   });
  auto tenant = names_tenant ? join_words({path.begin() + 1, rest}, "/") : "";
  auto all = reader.frameworks();
  auto chosen
    = all ? choose_scheduler(*all, tenant, scope_of(asked.who())) : all.error();
  if (!chosen)
    return chosen.error();
  auto named = asked;
  named.target.path.assign(1, *chosen);
  named.target.path.insert(named.target.path.end(), rest, path.end());
  return services_destination(reader, named);
}

result<proxy_destination> agent_destination(master_reader& reader,
                                            const exchange& asked) {
  auto route = inner_route(asked);
  if (route != "agora/logs" && asked.request.method == "POST")
    return fail(errc::invalid_argument, "only AGENT/agora/logs takes POST");
  if (route != "agora/logs" && route != "containers" && route != "files/browse"
      && route != "files/read" && route != "files/download"
      && route != "metrics/snapshot")
    return fail(
      errc::not_found,
      "only AGENT/agora/logs, "
      "AGENT/containers, AGENT/metrics/snapshot and AGENT/files/browse,"
      " read and download are forwarded");
  return locate_agent(reader, asked);
}

result<proxy_destination> locate_agent(master_reader& reader,
                                       const exchange& asked) {
  session::ToolRequest request;
  auto& query = *request.mutable_get_agents();
  query.add_only()->set_value(asked.target.path[0]);
  query.set_detailed(true);
  query.set_with_tickets(true);
  auto found = reader.ask(std::move(request));
  if (!found)
    return found.error();
  if (found->agents().agents().empty())
    return fail(errc::not_found, "no agent has this id");
  const auto& agent = found->agents().agents(0);
  if (agent.state() != "attached" || agent.http_port() == 0)
    return fail(errc::unreachable,
                "the agent is not attached, or has no HTTP API");
  const node_address address{agent.info().hostname(),
                             static_cast<uint16_t>(agent.http_port())};
  auto to = make_destination(asked, scheme_for(asked) + to_string(address),
                             agent.ticket());
  to.owner = "agent " + agent.info().id().value();
  return to;
}

result<proxy_destination> leader_destination(const master_handles& node,
                                             const exchange& asked) {
  const auto& headers = asked.request.headers;
  auto masters = master_reader{node, nullptr}.masters();
  if (!masters)
    return masters.error();
  auto given = parse_authorization(field_value(headers, "Authorization"));
  auto is_replaced = [node, leader = masters->leader()] {
    auto now = master_reader{node, nullptr}.masters();
    return now && now->leader() != 0 && now->leader() != leader;
  };
  // One hop only: two masters may each take the other for the leader. The
  // leader has no owner, because it applies the owners' limits itself.
  for (const auto& one : masters->masters())
    if (one.number() == masters->leader() && one.has_http_address()
        && one.number() != masters->answered_by()
        && field_value(headers, forwarded_header).empty())
      return proxy_destination{.origin = scheme_for(asked) + one.http_address(),
                               .target = asked.request.target,
                               .token = given ? given->token : "",
                               .is_stream = is_event_stream(asked),
                               .is_replaced = is_replaced};
  return fail(errc::unreachable, "No leader elected");
}

} // namespace agora::web
