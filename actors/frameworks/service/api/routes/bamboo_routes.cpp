// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/app_views.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/contract/routing_rule.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr size_t rule_bytes = 4096;

/// Bamboo answers every error with 400 and plain text.
http_response bamboo_error(const std::string& message) {
  auto response = text_response(message + "\n");
  response.status = 400;
  return response;
}

/// Bamboo's JSON parser ignores the case of keys.
json_value member_of(const json_value& object, std::string_view key) {
  for (const auto& [name, value] : object.members())
    if (ascii_lower(name) == key)
      return value;
  return {};
}

template <class Map>
json_object sorted_object(const Map& entries) {
  std::map<std::string, std::string> sorted;
  for (const auto& entry : entries)
    sorted.emplace(entry.first, entry.second);
  return {sorted.begin(), sorted.end()};
}

json_value rule_view(const std::string& id, const RuleRecord& rule) {
  json_value config = sorted_object(rule.config());
  config.set("Acl", rule.acl());
  return json_object{{"Id", id}, {"Acl", rule.acl()}, {"Config", config}};
}

json_value rules_view(const service_table& table) {
  json_object all;
  for (const auto& [id, rule] : table.rules)
    all.emplace_back(id, rule_view(id, rule));
  return all;
}

json_array bamboo_tasks(const service_entry& service,
                        const std::set<std::string>& withheld) {
  json_array tasks;
  if (is_hidden_from_balancers(service))
    return tasks;
  for (const auto& [id, which] : service.instances) {
    const auto& record = which.record;
    if (auto [host, ports] = endpoints_of(service, record);
        !ports.empty() && !withheld.contains(id))
      tasks.emplace_back(json_object{
        {"Id", task_id_of(id, record.tasks(0))},
        {"Host", host},
        {"Port", ports[0]},
        {"Ports", to_json_array(ports)},
        {"Alive", which.healthy() == true},
        {"State", v1::TaskState_Name(shown_state(which, record.tasks(0)))},
        {"Ready", which.may_serve()}});
  }
  return tasks;
}

json_value bamboo_app(const service_table& table,
                      const service_entry& service) {
  const auto& app = service.target()->app();
  auto parts = split_words(service.id, "/");
  std::string dns_id;
  std::string escaped;
  for (const auto& part : parts) {
    dns_id.insert(0, dns_id.empty() ? part : part + "-");
    escaped += "::" + part;
  }
  json_value first_check;
  auto checks = to_json_array(app.health_checks(), [&](const auto& check) {
    json_value view
      = json_object{{"Protocol", HealthCheck::Protocol_Name(check.protocol())},
                    {"Path", check.path()},
                    {"PortIndex", check.port_index()}};
    if (first_check.is_null() && check.has_path())
      first_check = view;
    return view;
  });
  auto ports
    = to_json_array(app.port_definitions(), std::mem_fn(&PortDefinition::port));
  return json_object{
    {"Id", service.id},
    {"MesosDnsId", dns_id},
    {"EscapedId", escaped},
    {"HealthCheckPath", first_check["Path"].text()},
    {"HealthCheckProtocol", first_check["Protocol"].text()},
    {"HealthChecks", checks},
    {"ReadinessCheckPath",
     app.readiness_checks().empty() ? "" : app.readiness_checks(0).path()},
    {"Tasks", bamboo_tasks(service, withheld_instances(table, service))},
    {"ServicePort", ports.empty() ? json_value{0} : ports.front()},
    {"ServicePorts", ports},
    {"Env", sorted_object(app.env())},
    {"Labels", sorted_object(app.labels())},
    {"SplitId", to_json_array(parts)}};
}

} // namespace

result<RuleRecord> read_rule(const json_value& body, findings& found) {
  RuleRecord rule;
  for (const auto& member : body.members())
    if (auto key = ascii_lower(member.first);
        key != "id" && key != "acl" && key != "config")
      found.warn("/" + member.first, "is unknown, and is ignored");
  rule.set_acl(member_of(body, "acl").text());
  auto config = member_of(body, "config");
  for (const auto& [key, value] : config.members()) {
    if (!value.is<std::string>())
      return fail(errc::invalid_argument, "the values of Config must be text");
    if (key != "Acl") {
      (*rule.mutable_config())[key] = value.text();
      found.warn("/Config/" + key, "is stored, but has no effect on routing");
    } else if (rule.acl().empty()) {
      rule.set_acl(value.text());
    }
  }
  if (rule.acl().empty())
    return fail(errc::invalid_argument, "Acl is required");
  if (rule.ByteSizeLong() > rule_bytes)
    return fail(errc::too_large, "a rule may have " + std::to_string(rule_bytes)
                                   + " bytes at most");
  if (auto matches = parse_rule(rule.acl()); !matches)
    return matches.error();
  return rule;
}

http_response get_bamboo_state(api_call& call) {
  list_response apps{"Apps"};
  for (const auto& [id, service] : call.table().services)
    if (service.target() != nullptr && !service.is_pod())
      apps.add(bamboo_app(call.table(), service));
  return apps.finish({{"Services", rules_view(call.table())}});
}

http_response list_rules(api_call& call) {
  return json_response(rules_view(call.table()));
}

http_response put_rule(api_call& call) {
  auto text = decode_text(call.request.body);
  auto body = text ? parse_json(*text) : text.error();
  if (!body)
    return bamboo_error("Unable to decode JSON request: "
                        + text_of(body.error()));
  if (!body->is<json_object>())
    return bamboo_error("The body must be an object with Id and Acl");
  auto named = member_of(*body, "id").text();
  auto id
    = resolve_id(named.empty() && !call.captures.empty() ? call.id() : named);
  if (!id || *id == "/")
    return bamboo_error(quoted_excerpt(named) + " is not the id of an app");
  if (!call.captures.empty() && call.id() != *id)
    return bamboo_error("The ids in the URL and in the body differ");
  auto rule = read_rule(*body, call.found);
  if (!rule)
    return bamboo_error(text_of(rule.error()));
  const auto& table = call.table();
  if (const auto* target = table.target_of(*id);
      target != nullptr && target->app().has_primary())
    return bamboo_error(*id + " has `primary`, which balancers do not follow");
  if (table.rules.size() >= rules_limit && !table.rules.contains(*id))
    return bamboo_error("There are " + std::to_string(rules_limit)
                        + " rules already");
  call.commands.set_rule(*id, *rule);
  return json_response(rule_view(*id, *rule));
}

http_response delete_rule(api_call& call) {
  if (!call.table().rules.contains(call.id()))
    return bamboo_error("There is no rule for " + quoted_excerpt(call.id()));
  call.commands.set_rule(call.id(), std::nullopt);
  return json_response({});
}

} // namespace agora::service
