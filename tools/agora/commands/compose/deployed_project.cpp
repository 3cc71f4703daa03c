// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/deployed_project.hpp"

#include "actors/projects/site/volume_objects.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/resources/role_name.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/site/site_applier.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"
#include "tools/agora/output/work/change_views.hpp"

#include <algorithm>

namespace agora::compose {

std::set<std::string> mounted_volumes(const site_object& object) {
  std::set<std::string> ids;
  for (const auto& mount : object.fields["container"]["volumes"].items())
    ids.insert({mount["shared"].text(), mount["external"]["name"].text()});
  ids.erase("");
  return ids;
}

status write_json(const json_value& answer) {
  return write_output(printable_json(to_json(answer, json_layout::indented))
                      + "\n");
}

deployed_project::deployed_project(const tool_settings& tool,
                                   const app_settings& app,
                                   std::string project_name)
  : name(std::move(project_name)),
    group(group_of(name)),
    is_forced(app.force),
    settings(app),
    cluster{tool, settings} {
  settings.force = true;
}

status deployed_project::load() {
  auto top = cluster.list(cluster.tool.tenant);
  auto its_jobs = top ? cluster.list_jobs(top->tenant) : top.error();
  auto known = its_jobs ? cluster.facts(top->tenant) : its_jobs.error();
  auto info
    = known ? cluster.scheduler(top->tenant).get("/v2/info") : known.error();
  if (!info)
    return info.error();
  listing = std::move(*top);
  facts = std::move(*known);
  present = std::move(*its_jobs);
  present.insert(present.end(), listing.objects.begin(), listing.objects.end());
  index.clear();
  for (const auto& one : present)
    index.emplace(std::pair{one.kind, one.id}, &one);
  options.tenant = listing.tenant;
  for (const auto& one : facts.roles.roles())
    options.has_memory_quota |= !facts.scope.empty()
                                && is_within_role(facts.scope, one.name())
                                && one.limits().contains("mem");
  for (const auto& entry : named_volumes_in(facts.volumes, facts.scope))
    options.volumes.insert(entry.first);
  if (auto address = parse_address((*info)["leader"].text())) {
    options.api_port = address->port;
    options.is_on_loopback = is_loopback(address->host);
    options.http_port = options.is_on_loopback ? 8000 : 80;
  }
  return {};
}

const site_object* deployed_project::find(const std::string& kind,
                                          const std::string& id) const {
  auto found = index.find({kind, id});
  return found == index.end() ? nullptr : found->second;
}

bool deployed_project::owns(const site_object& object) const {
  if (!object.id.starts_with(group + "/"))
    return false;
  if (object.kind != "rule")
    return object.fields["labels"][project_label].text() == name;
  // A rule has no labels, and outlives an app whose first release has failed.
  const auto* app = find("app", object.id);
  return object.fields["acl"].text() == catch_all_acl
         && (app != nullptr ? owns(*app) : find("pod", object.id) == nullptr);
}

result<std::vector<session::TaskSummary>>
deployed_project::live_tasks(bool with_changed_secrets) {
  session::ToolRequest request;
  auto& query = *request.mutable_get_tasks();
  query.set_name(group);
  query.set_with_changed_secrets(with_changed_secrets);
  query.set_limit(UINT32_MAX);
  for (auto state : {v1::TASK_STAGING, v1::TASK_STARTING, v1::TASK_RUNNING,
                     v1::TASK_KILLING})
    query.add_states(state);
  auto answer = cluster.masters.ask(request);
  auto frameworks
    = answer ? living_frameworks(cluster.masters) : answer.error();
  if (!frameworks)
    return frameworks.error();
  // Other tenants may have a project of this name.
  std::set<std::string> own;
  for (const auto& one : frameworks->frameworks())
    if (std::ranges::count(one.info().roles(), role()) > 0)
      own.insert(one.info().id().value());
  std::vector<session::TaskSummary> tasks;
  for (const auto& task : answer->tasks().tasks())
    if (own.contains(task.framework_id().value()))
      tasks.push_back(task);
  return tasks;
}

result<site_plan> deployed_project::plan(const site_objects& wanted) {
  auto made = plan_site(wanted, listing, facts, cluster.queries(),
                        {.force = is_forced});
  if (!made)
    return made;
  for (const auto& one : wanted)
    if (one.fields.is_null() && one.kind == "app")
      made->services[one.tenant].erase(one.id);
  made->unchanged
    = wanted.size() - std::min(wanted.size(), made->changes.size());
  std::set<std::string> replaced;
  for (const auto& change : made->changes)
    replaced.insert(change["lockedBy"].text());
  for (const auto& [id, deployment] : listing.locks) {
    if (!replaced.contains(deployment))
      continue;
    // A fix must not wait for the deployment that it replaces.
    made->locks.erase({listing.tenant, id});
    if (const auto* app = find("app", id);
        !is_forced && (app == nullptr || !owns(*app)))
      made->errors.push_back("a deployment that also changes " + id
                             + " is in the way; wait for it, or use --force");
  }
  return made;
}

status deployed_project::show(const site_plan& planned) const {
  print_notice(cluster.tool,
               app_data_notice(cluster.tool, settings.services, planned.deletes,
                               data_fate::retained),
               settings.dry_run);
  if (cluster.tool.json())
    return {};
  return write_output(
    changed_names_view(planned.changes, style_of(cluster.tool))
    + changes_summary(planned.changes, planned.unchanged));
}

status deployed_project::apply(site_plan& planned, bool waits) {
  auto failed = carry_out(planned, cluster);
  if (!failed && !planned.skipped.empty())
    failed = planned.skipped.begin()->second;
  if (failed)
    return fail(code_of(failed), text_of(failed)
                                   + "; the project may be partly changed, and "
                                     "the same command goes on from there");
  return waits ? await_site(planned, cluster) : status{};
}

} // namespace agora::compose
