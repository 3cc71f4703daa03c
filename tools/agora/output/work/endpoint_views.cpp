// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/work/endpoint_views.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/messaging/address.hpp"
#include "tools/agora/output/table.hpp"

namespace agora {

namespace {

table_cell balancers_cell(const json_value& names) {
  std::string text;
  for (const auto& name : names.items())
    text.append(text.empty() ? "" : ",").append(name.text());
  return text.empty() ? table_cell{"none", tone::warning} : text;
}

table_cell instance_state_cell(const std::string& state) {
  if (state == "unhealthy" || state == "unreachable")
    return {state, tone::bad};
  return {state, state == "ready" ? tone::good : tone::warning};
}

std::string service_label(const json_value& service) {
  const auto& tenant = service["tenant"].text();
  return (tenant.empty() ? "" : tenant + ":") + service["id"].text();
}

void add_endpoint_rows(const json_value& service, table& rows) {
  const auto& ports = service["ports"].items();
  for (size_t i = 0; i < ports.size(); ++i) {
    const auto& number = ports[i]["servicePort"];
    auto shown = number.number() > 0 ? to_json(number) : "-";
    for (const auto& one : ports[i]["published"].items())
      shown += ",public:" + one.text();
    auto add = [&](const std::string& endpoint, const table_cell& state) {
      rows.add({service_label(service), shown, ports[i]["name"].text(),
                endpoint, state,
                state.text == "ready" || state.text == "canary"
                  ? balancers_cell(ports[i]["balancers"])
                  : "-"});
    };
    for (const auto& one : service["instances"].items())
      if (const auto& own = one["ports"].items();
          i < own.size() && own[i].number() > 0)
        add(to_string(node_address{one["host"].text(),
                                   static_cast<uint16_t>(own[i].number())}),
            instance_state_cell(one["state"].text()));
    if (service["instances"].items().empty())
      add("-", {"no instance", tone::dim});
  }
}

void add_balancer_rows(const json_value& balancer, table& rows) {
  auto add = [&](const std::string& output, const std::string& error) {
    auto why = balancer["connected"].is_true() ? error : "not reporting";
    rows.add({balancer["name"].text(), output, balancer["url"].text(),
              why.empty() ? table_cell{"ok", tone::good}
                          : table_cell{why, tone::bad}});
  };
  for (const auto& output : balancer["outputs"].items())
    add(output["kind"].text(), output["error"].text());
  if (balancer["outputs"].items().empty())
    add("-", "");
}

} // namespace

std::string endpoints_view(const json_value& answer, const view_style& style) {
  table endpoints{{{"SERVICE"},
                   {"PORT", true},
                   {"NAME"},
                   {"ENDPOINT"},
                   {"STATE"},
                   {"BALANCERS"}}};
  table balancers{{{"BALANCER"}, {"OUTPUT"}, {"CATALOG"}, {"STATE"}}};
  std::string findings;
  for (const auto& service : answer["services"].items()) {
    add_endpoint_rows(service, endpoints);
    for (const auto& line : service["findings"].items())
      findings += printable(service_label(service) + ": " + line.text()) + "\n";
  }
  for (const auto& balancer : answer["balancers"].items())
    add_balancer_rows(balancer, balancers);
  return (endpoints.empty() ? "no service has a port\n"
                            : endpoints.render(style.colour))
         + "\n"
         + (balancers.empty() ? "no balancer; `agorad discovery` starts one\n"
                              : balancers.render(style.colour))
         + (findings.empty() ? "" : "\n" + findings);
}

} // namespace agora
