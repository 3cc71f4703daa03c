// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/model/published_ports.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/request_guard.hpp"

#include <algorithm>
#include <charconv>

namespace agora::service {

namespace {

/// "NAME/OUTPUT" of each output that routes to the service as it is now.
/// @param port An index; -1 for any port.
json_array balancers_with(const api_call& call, const std::string& id,
                          int port) {
  json_array names;
  for (const auto& [name, one] : call.table().balancers) {
    for (const auto& output : one.outputs) {
      if (!leaves_out(one, output.kind(), id, port)
          && call.view.balancers.is_connected(one)
          && output.epoch() == call.epoch
          && output.sequence() >= call.view.publisher.sequence_of(id))
        names.emplace_back(name + "/" + output.kind());
    }
  }
  return names;
}

/// The service port, or what a label puts in its place.
uint32_t balanced_port(const catalog::Definition& app, int index) {
  auto port = app.requires_ports() ? 0 : app.ports(index).service_port();
  auto label = std::ranges::find(app.labels(),
                                 "HAPROXY_" + std::to_string(index) + "_PORT",
                                 &catalog::Definition::Label::key);
  if (label != app.labels().end())
    std::from_chars(label->value().data(),
                    label->value().data() + label->value().size(), port);
  return port;
}

std::vector<std::string> balanced_hosts(const catalog::Definition& app,
                                        int index) {
  for (const auto& label : app.labels())
    if (label.key() == "HAPROXY_" + std::to_string(index) + "_VHOST")
      return split_words(label.value(), ", ");
  return {};
}

std::string endpoint_state(const catalog::Instance& one) {
  if (one.needs_weight())
    return one.canary_percent() > 0 ? "canary" : "standby";
  return ascii_lower(catalog::Instance::State_Name(one.state()));
}

json_value endpoints_view(const api_call& call, const catalog::Service& entry) {
  const auto& id = entry.definition().id();
  json_array ports;
  for (const auto& port : entry.definition().ports()) {
    auto index = static_cast<int>(ports.size());
    ports.emplace_back(json_object{
      {"name", port.name()},
      {"servicePort", balanced_port(entry.definition(), index)},
      {"protocol", port.protocol()},
      {"hosts", to_json_array(balanced_hosts(entry.definition(), index))},
      {"balancers", balancers_with(call, id, index)}});
    json_array published;
    for (auto number : port.public_tcp_ports())
      published.emplace_back(std::to_string(number) + "/tcp");
    for (auto number : port.public_udp_ports())
      published.emplace_back(std::to_string(number) + "/udp");
    if (!published.empty())
      ports.back().set("published", std::move(published));
  }
  auto instances = to_json_array(entry.instances(), [](const auto& listed) {
    auto one = as_reached(listed);
    return json_object{{"id", one.id()},
                       {"host", one.host()},
                       {"ports", to_json_array(one.ports())},
                       {"state", endpoint_state(one)}};
  });
  return json_object{{"id", id},
                     {"ports", std::move(ports)},
                     {"instances", std::move(instances)},
                     {"balancers", balancers_with(call, id, -1)},
                     {"findings", balancer_findings(call.table(), id)}};
}

json_value balancer_view(const api_call& call, const std::string& name,
                         const balancer& one) {
  return json_object{
    {"name", name},
    {"url", one.record.url()},
    {"connected", call.view.balancers.is_connected(one)},
    {"outputs", to_json_array(one.outputs, [](const auto& output) {
       json_value view
         = json_object{{"kind", output.kind()}, {"error", output.error()}};
       if (output.has_http_port())
         view.set("httpPort", output.http_port());
       if (output.has_https_port())
         view.set("httpsPort", output.https_port());
       return view;
     })}};
}

} // namespace

json_array balancer_key_lines(const App& app) {
  json_array lines;
  for (const auto& one : published_ports_of(app))
    lines.emplace_back("Balancers publish its port " + one.target + " as "
                       + one.name() + ", which their firewalls must admit.");
  const std::map<std::string, Http::Access> rules{app.http().paths().begin(),
                                                  app.http().paths().end()};
  for (const auto& [path, rule] : rules)
    lines.emplace_back(
      "Balancers admit to " + path + " only "
      + (rule.has_users() ? "the users in the secret " + rule.users().secret()
                          : "clients")
      + (rule.allow().empty() ? "" : " from ")
      + join_words({rule.allow().begin(), rule.allow().end()}, ", ") + ".");
  return lines;
}

json_array balancer_findings(const service_table& table,
                             const std::string& id) {
  // These are in the catalog without asking to be balanced.
  if (auto found = table.discovered.find(id);
      found != table.discovered.end()
        ? found->second.definition().labels().empty()
        : table.target_of(id) != nullptr
            && table.target_of(id)->app().has_tenant())
    return {};
  if (const auto* spec = table.target_of(id);
      spec != nullptr && is_on_cluster_network(spec->app())
      && !table.rules.contains(id) && spec->app().publish().empty()
      && std::ranges::none_of(spec->app().labels(), [](const auto& label) {
           return label.first.starts_with("HAPROXY_");
         }))
    return {};
  // The balancers that report the same share a line.
  std::map<std::string, std::vector<std::string>> reporters;
  for (const auto& [name, one] : table.balancers)
    for (const auto& found : findings_about(one, id))
      if (!found.has_port())
        reporters[(found.kind() == catalog::Finding::NOTE ? ": "
                                                          : " leaves it out: ")
                  + found.reason()]
          .push_back(found.output().empty() ? name
                                            : name + "/" + found.output());
  return to_json_array(reporters, [](const auto& entry) {
    return "Balancer " + join_words(entry.second, " and ") + entry.first + ".";
  });
}

http_response get_catalog(api_call& call) {
  // Balancers would drop the instances that the backup lacks.
  if (call.view.orphans.is_recovering())
    return unavailable(recovering_text);
  // Balancers would drop the services of all tenants.
  if (call.table().scope.is_root && !call.view.directory.is_known())
    return unavailable("The master has not listed the tenants yet");
  auto all = call.commands.follow_catalog();
  all.set_framework(call.node.name);
  all.set_epoch(call.epoch);
  call.sending.awaits_commit = true;
  return {200, {{"Content-Type", "application/json"}}, to_json(all)};
}

http_response list_endpoints(api_call& call) {
  list_response services{"services"};
  auto project = project_of(call);
  for_each_catalog_entry(call.table(), [&](const catalog::Service& entry) {
    if (!entry.definition().ports().empty()
        && (!project
            || (project.contains(entry.definition().id())
                && entry.definition().owner().empty())))
      services.add(endpoints_view(call, entry));
  });
  json_object more{
    {"framework", call.node.name},
    {"balancers", to_json_array(call.table().balancers, [&](const auto& one) {
       return balancer_view(call, one.first, one.second);
     })}};
  if (call.table().scope.is_root && !project)
    more.emplace_back("tenants",
                      to_json_array(call.view.directory.tenants_by_path(),
                                    [](const auto& entry) {
                                      return entry.first;
                                    }));
  return services.finish(more);
}

http_response report_balancer(api_call& call) {
  const auto& name = call.captures.at(0);
  catalog::Report report;
  if (auto bad = from_json(call.request.body, report))
    return message_response(400, text_of(bad));
  if (!is_token(name, "._-", 100) || report.url().size() > 1024)
    return message_response(400, "The balancer's name or URL is not valid");
  // A balancer from before 0.24 names its release only here.
  if (auto refusal = release_refusal(report.software()))
    return *refusal;
  if (auto bad = call.commands.report_balancer(name, report))
    return message_response(code_of(bad) == errc::conflict ? 409 : 422,
                            text_of(bad));
  return json_response(json_object{{"epoch", call.epoch}});
}

http_response remove_balancer(api_call& call) {
  const auto& name = call.captures.at(0);
  if (!call.table().balancers.contains(name)
      && !call.table().lost_balancers.contains(name))
    return not_found("Balancer", name);
  call.commands.remove_balancer(name);
  return json_response(json_object{});
}

} // namespace agora::service
