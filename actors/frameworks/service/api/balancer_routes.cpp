// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/route_handlers.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <span>

namespace agora::service {

namespace {

/// Reports come every 2 s.
constexpr timestamp silence_limit = 6'000;

std::span<const catalog::Finding> findings_about(const balancer& from,
                                                 const std::string& id) {
  if (!from.findings)
    return {};
  auto found = from.findings->find(id);
  return found != from.findings->end() ? std::span{found->second}
                                       : std::span<const catalog::Finding>{};
}

bool is_connected(const api_call& call, const balancer& one) {
  return one.findings
         && call.machine.context.now
              < one.expires_at - balancer_handler::lease + silence_limit;
}

/// "NAME/OUTPUT" of each output that routes to the service as it is now.
json_array balancers_with(const api_call& call, const std::string& id) {
  json_array names;
  for (const auto& [name, one] : call.table().balancers) {
    for (const auto& output : one.outputs) {
      auto is_left_out = std::ranges::any_of(
        findings_about(one, id), [&](const auto& found) {
          return found.kind() != catalog::Finding::NOTE
                 && (found.output().empty() || found.output() == output.kind());
        });
      if (!is_left_out && is_connected(call, one)
          && output.epoch() == call.node.epoch
          && output.sequence() >= call.machine.publisher.sequence_of(id))
        names.emplace_back(name + "/" + output.kind());
    }
  }
  return names;
}

json_value endpoints_view(const api_call& call, const catalog::Service& entry) {
  const auto& id = entry.definition().id();
  auto ports = to_json_array(entry.definition().ports(), [](const auto& port) {
    return json_object{{"name", port.name()},
                       {"servicePort", port.service_port()},
                       {"protocol", port.protocol()}};
  });
  auto instances = to_json_array(entry.instances(), [](const auto& one) {
    return json_object{
      {"id", one.id()},
      {"host", one.host()},
      {"ports", to_json_array(one.ports())},
      {"state", ascii_lower(catalog::Instance::State_Name(one.state()))}};
  });
  return json_object{{"id", id},
                     {"ports", std::move(ports)},
                     {"instances", std::move(instances)},
                     {"balancers", balancers_with(call, id)},
                     {"findings", balancer_findings(call.table(), id)}};
}

json_value balancer_view(const api_call& call, const std::string& name,
                         const balancer& one) {
  return json_object{
    {"name", name},
    {"url", one.record.url()},
    {"connected", is_connected(call, one)},
    {"outputs", to_json_array(one.outputs, [](const auto& output) {
       return json_object{{"kind", output.kind()}, {"error", output.error()}};
     })}};
}

} // namespace

json_array balancer_findings(const service_table& table,
                             const std::string& id) {
  json_array lines;
  for (const auto& [name, one] : table.balancers) {
    for (const auto& found : findings_about(one, id)) {
      auto line = "Balancer " + name;
      if (!found.output().empty())
        line += "/" + found.output();
      line
        += found.kind() == catalog::Finding::NOTE ? ": " : " leaves it out: ";
      lines.emplace_back(line + found.reason() + ".");
    }
  }
  return lines;
}

http_response get_catalog(api_call& call) {
  auto all = call.machine.publisher.snapshot();
  all.set_framework(call.node.name);
  all.set_epoch(call.node.epoch);
  call.awaits_commit = true;
  return {200, {{"Content-Type", "application/json"}}, to_json(all)};
}

http_response list_endpoints(api_call& call) {
  list_response services{"services"};
  for (const auto& [id, service] : call.table().services)
    if (auto entry = catalog_entry(call.table(), service);
        entry && !entry->definition().ports().empty())
      services.add(endpoints_view(call, *entry));
  return services.finish(
    {{"balancers", to_json_array(call.table().balancers, [&](const auto& one) {
        return balancer_view(call, one.first, one.second);
      })}});
}

http_response report_balancer(api_call& call) {
  const auto& name = call.captures.at(0);
  catalog::Report report;
  if (auto bad = from_json(call.request.body, report))
    return message_response(400, text_of(bad));
  if (!is_token(name, "._-", 100) || report.url().size() > 1024)
    return message_response(400, "The balancer's name or URL is not valid");
  if (auto bad = call.machine.balancers.take_report(name, report))
    return message_response(code_of(bad) == errc::conflict ? 409 : 422,
                            text_of(bad));
  return json_response(json_object{{"epoch", call.node.epoch}});
}

http_response remove_balancer(api_call& call) {
  const auto& name = call.captures.at(0);
  if (!call.table().balancers.contains(name))
    return not_found("Balancer", name);
  call.machine.balancers.remove(name);
  return json_response(json_object{});
}

} // namespace agora::service
