// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/demand_commands.hpp"

#include "runtime/json/json_codec.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/output/demand_views.hpp"

namespace agora {

namespace {

/// Asks what demands would cause, each as if it were the only new one.
struct demand_previewer {
  const tool_settings& settings;
  std::string framework = {};
  cluster_client cluster{settings.masters, settings.timeout};
  json_array answers = {};

  result<session::DemandPreview> ask(const v1::Demand& demand,
                                     const v1::TaskInfo* sample = nullptr) {
    session::ToolRequest request;
    auto& query = *request.mutable_preview_demand();
    *query.mutable_demand() = demand;
    if (sample != nullptr)
      *query.add_tasks() = *sample;
    if (!framework.empty())
      query.mutable_framework_id()->set_value(framework);
    auto answer = cluster.ask(std::move(request));
    auto json = answer ? parse_json(to_json_answer(answer->demand_preview()))
                       : answer.error();
    if (!json)
      return json.error();
    answers.push_back(
      json->set("label", demand.label()).set("count", demand.count()));
    return answer->demand_preview();
  }
};

bool is_hopeless(const session::DemandPreview& preview) {
  return preview.status().state() == v1::DemandStatus::NEVER_FITS
         || preview.status().state() == v1::DemandStatus::REFUSED;
}

} // namespace

tool_exit show_demands(const tool_settings& settings,
                       const std::string& framework) {
  cluster_client cluster{settings.masters, settings.timeout};
  session::ToolRequest request;
  auto& query = *request.mutable_get_demands();
  if (!framework.empty()) {
    auto found = find_framework(cluster, framework, settings.tenant);
    if (!found)
      return report(found.error());
    *query.mutable_framework_id() = found->info().id();
  } else if (!settings.tenant.empty()) {
    auto tenant = find_tenant(cluster, settings.tenant);
    if (!tenant)
      return report(tenant.error());
    query.set_within_role(tenant->lineage().declaration().role());
  }
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return report(answer.error());
  return settings.json()
           ? print_json(answer->demands())
           : print_text(view_of(answer->demands(), style_of(settings)));
}

tool_exit show_previews(const tool_settings& settings,
                        std::vector<v1::Demand> demands,
                        const std::string& role, const v1::TaskInfo& sample) {
  demand_previewer previewer{settings};
  std::string text;
  auto outcome = tool_exit::ok;
  for (auto& demand : demands) {
    demand.set_role(role.empty() ? "*" : role);
    auto preview = previewer.ask(demand, &sample);
    if (!preview)
      return report(preview.error());
    // A demand that is refused itself says why below.
    if (!preview->refusals().empty() && !is_hopeless(*preview))
      return report(fail(errc::permission_denied, preview->refusals(0)));
    text += preview_view(demand, *preview, style_of(settings));
    if (is_hopeless(*preview))
      outcome = tool_exit::failed;
  }
  return std::max(outcome, settings.json() ? print_json(
                             json_object{{"previews", previewer.answers}})
                                           : print_text(text));
}

std::string add_previews(const tool_settings& settings, json_value& plan) {
  if (plan["demands"].items().empty())
    return {};
  demand_previewer previewer{settings, plan["frameworkId"].text()};
  std::string text;
  for (const auto& written : plan["demands"].items()) {
    v1::Demand demand;
    auto bad = from_json(to_json(written), demand);
    auto preview
      = bad ? result<session::DemandPreview>{bad} : previewer.ask(demand);
    // The plan is of use even so.
    if (!preview) {
      report(fail(errc::conflict, "cannot tell what would be preempted: "
                                    + text_of(preview.error())));
      return {};
    }
    if (is_hopeless(*preview) || !preview->victims().empty())
      text += "\n" + preview_view(demand, *preview, style_of(settings));
  }
  plan.set("previews", std::move(previewer.answers));
  return text;
}

} // namespace agora
