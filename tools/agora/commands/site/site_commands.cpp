// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/site/site_commands.hpp"

#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/projects/site/site_applier.hpp"
#include "actors/projects/site/volume_objects.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/security/private_values.hpp"
#include "tools/agora/commands/app/launch_checks.hpp"
#include "tools/agora/commands/demand_commands.hpp"
#include "tools/agora/commands/site/site_cluster.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"
#include "tools/agora/output/work/change_views.hpp"
#include "tools/agora/site/site_reader.hpp"
#include "tools/agora/site/site_writer.hpp"

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <memory>

namespace agora {

namespace {

std::vector<std::string> paths_of(const skipped_tenants& skipped) {
  std::vector<std::string> paths;
  for (const auto& entry : skipped)
    paths.push_back(entry.first);
  return paths;
}

/// @param otherwise The exit code if there are none.
tool_exit report_skipped(const skipped_tenants& skipped, tool_exit otherwise) {
  for (const auto& [tenant, why] : skipped)
    otherwise = report(
      fail(code_of(why), "skipped tenant " + tenant + ": " + text_of(why)));
  return otherwise;
}

result<scheduler_listing> list_with_jobs(const site_cluster& cluster,
                                         const std::string& tenant) {
  auto listing = cluster.list(tenant);
  auto its_jobs = listing ? cluster.list_jobs(tenant) : listing.error();
  if (!its_jobs)
    return its_jobs.error();
  std::ranges::move(*its_jobs, std::back_inserter(listing->objects));
  return listing;
}

void use_short_keys(site_objects& objects) {
  for (auto& one : objects)
    if (one.kind == "app" || one.kind == "framework")
      one.fields
        = service::with_short_keys(one.fields, service::app_short_keys);
    else if (one.kind == "pod")
      one.fields
        = service::with_short_keys(one.fields, service::pod_short_keys);
    else if (one.kind == "job")
      one.fields
        = service::with_short_keys(one.fields, service::job_short_keys);
}

tool_exit export_site(const tool_settings& tool, const app_settings& app,
                      bool is_short) {
  if (app.file.empty())
    return report(fail(errc::invalid_config, "export: give --out DIRECTORY"));
  site_cluster cluster{tool, app};
  auto top = list_with_jobs(cluster, tool.tenant);
  auto facts = top ? cluster.facts(top->tenant) : top.error();
  if (!facts)
    return report(facts.error());
  auto objects = std::move(top->objects);
  skipped_tenants skipped;
  // The list grows by the objects of each tenant in it.
  for (size_t i = 0; i < objects.size(); ++i) {
    if (objects[i].kind != "tenant")
      continue;
    if (auto child = list_with_jobs(cluster, objects[i].path()); !child)
      skipped[objects[i].path()] = child.error();
    else
      std::ranges::move(child->objects, std::back_inserter(objects));
  }
  // Their framework makes them, and would undo what a file says.
  std::erase_if(objects, [](const site_object& one) {
    return !one.fields["labels"][owner_label].is_null();
  });
  // Such an export would pass for a backup, and restore nothing.
  for (const auto& object : objects)
    if (auto bad = check_nothing_hidden(to_json(object.fields)))
      return report(
        fail(errc::permission_denied, object.id + ": " + text_of(bad)));
  std::ranges::move(master_objects(*facts), std::back_inserter(objects));
  std::ranges::move(volume_objects(*facts), std::back_inserter(objects));
  if (is_short)
    use_short_keys(objects);
  auto files = render_site(objects, top->tenant);
  keep_tenants(app.file, paths_of(skipped), files);
  if (auto failed = write_site(app.file, files, app.force))
    return report_skipped(skipped, report(failed));
  auto count = files.size() - 1;
  auto printed
    = tool.json()
        ? print_json(json_object{{"objects", count},
                                 {"skipped", to_json_array(paths_of(skipped))}})
        : print_text(printable(app.file) + " has " + std::to_string(count)
                     + (count == 1 ? " object\n" : " objects\n"));
  return report_skipped(skipped, printed);
}

result<site_contents> read_applied_site(const app_settings& app) {
  auto site = read_site(app.file);
  print_site_messages("warning: ", site.warnings);
  if (app.prune && site.errors.empty()) {
    if (!site.owner)
      site.errors.push_back("--prune deletes all that " + app.file
                            + " lacks, so it needs a whole site, with the "
                              "site.yaml that `agora export` writes");
    else if (site.objects.empty())
      site.errors.push_back(app.file
                            + " has no objects; --prune would delete all");
  }
  if (auto bad = check_no_errors(site.errors))
    return bad;
  return site;
}

result<site_plan> make_site_plan(site_cluster& cluster) {
  auto site = read_applied_site(cluster.app);
  if (!site)
    return site.error();
  auto owner = site->owner.value_or("");
  const auto& named = cluster.tool.tenant;
  if (!owner.empty() && !named.empty() && owner != named)
    return fail(errc::invalid_config,
                "--tenant: this is the site of tenant " + owner);
  auto top = cluster.list(owner.empty() ? named : owner);
  auto facts = top ? cluster.facts(top->tenant) : top.error();
  if (!facts)
    return facts.error();
  settle_site(*site, top->tenant);
  // A forgotten AGORA_TENANT or token must not replace a tenant's apps.
  if (cluster.app.prune && owner != top->tenant)
    site->errors.push_back("--prune within this tenant needs `tenant: "
                           + top->tenant + "` in site.yaml");
  if (auto bad = check_no_errors(site->errors))
    return bad;
  return plan_site(std::move(site->objects), *top, *facts, cluster.queries(),
                   {cluster.app.prune, cluster.app.force, site->incomplete,
                    site->covers_jobs});
}

/// What needs one more flag. A dry run shows its plan before it fails.
std::vector<std::string> obstacles_to(const site_plan& plan,
                                      const tool_settings& tool,
                                      const app_settings& app) {
  std::vector<std::string> obstacles;
  for (const auto& change : plan.changes) {
    const auto& kind = change["kind"].text();
    if (!change["lockedBy"].is_null() && !app.force
        && !change["replacesFailed"].is_true())
      obstacles.push_back(changed_object_name(change) + ": deployment "
                          + change["lockedBy"].text()
                          + " is still running; wait for it, or use --force");
    if (change["action"].text() == "delete" && !tool.yes && !asks_first(tool)
        && (kind == "tenant" || kind == "framework"))
      obstacles.push_back(changed_object_name(change)
                          + ": its removal cannot be undone, and needs --yes");
  }
  return obstacles;
}

/// With JSON, only what a person must know goes to standard error.
tool_exit show_site_plan(const site_plan& plan, const tool_settings& tool,
                         const app_settings& app) {
  auto data
    = app_data_notice(tool, app.services, plan.deletes, data_fate::retained)
      + pruned_data_notice(tool, plan.changes);
  if (!tool.json())
    return print_text(changes_view(plan.changes, style_of(tool)) + data
                      + changes_summary(plan.changes, plan.unchanged));
  print_notice(tool, data);
  return tool_exit::ok;
}

status confirm_and_apply(site_plan& plan, site_cluster& cluster) {
  const auto& tool = cluster.tool;
  if (!plan.changes.empty())
    if (auto refused = check_ignored_keys_confirmed(tool, plan.api_warnings))
      return refused;
  auto deletions = std::ranges::count_if(plan.changes, [](const auto& change) {
    return change["action"].text() == "delete";
  });
  if (deletions > 0 && asks_first(tool)) {
    if (tool.json())
      print_notice(tool, changes_view(plan.changes, {})
                           + changes_summary(plan.changes, plan.unchanged));
    if (auto refused = check_confirmed(
          tool, "Apply this, and delete " + std::to_string(deletions) + "?"))
      return refused;
  }
  if (auto failed = carry_out(plan, cluster))
    return fail(code_of(failed),
                text_of(failed)
                  + "; the site may be partly applied, and the same command "
                    "goes on from there");
  // The site's own policies and quota are in force only now.
  auto api = cluster.scheduler(tool.tenant);
  for (const auto& part : plan.growth)
    warn_of_obstacles(api, tool, cluster.app.services, part);
  return cluster.app.wait ? await_site(plan, cluster) : status{};
}

tool_exit print_applied(const site_plan& plan, const tool_settings& tool,
                        const app_settings& app) {
  std::string victims;
  json_array previews;
  services_client api{tool, app.services};
  // A scheduler that is named by its URL may be of another cluster.
  if (app.dry_run && app.services.find("://") == std::string::npos)
    for (auto part : plan.growth) {
      // The master would judge by the policies that the site replaces.
      if (plan.of_masters.empty())
        warn_of_obstacles(api, tool, app.services, part);
      victims += add_previews(tool, part);
      std::ranges::copy(part["previews"].items(), std::back_inserter(previews));
    }
  if (tool.json())
    return print_json(json_object{
      {"changes", plan.changes},
      {"deletes", plan.deletes},
      {"previews", std::move(previews)},
      {"unchanged", plan.unchanged},
      {"skipped", to_json_array(paths_of(plan.skipped))},
      {"deployments", to_json_array(plan.deployments, [](const auto& one) {
         return json_object{{"tenant", one.first}, {"id", one.second}};
       })}});
  if (app.dry_run || (plan.changes.empty() && plan.deployments.empty()))
    return print_text(victims);
  if (!plan.skipped.empty())
    return print_text(
      "the site is partly applied; the same command goes on from there\n");
  return print_text(app.wait || plan.deployments.empty()
                      ? "the site is applied\n"
                      : "the site is being deployed; --wait follows that\n");
}

tool_exit apply_site(const tool_settings& tool, const app_settings& app) {
  site_cluster cluster{tool, app};
  auto plan = make_site_plan(cluster);
  if (!plan)
    return report(plan.error());
  auto api = cluster.scheduler(tool.tenant);
  for (const auto& part : plan->growth)
    if (auto bad = check_user_lists(api, part))
      plan->errors.push_back(text_of(bad));
  auto obstacles = obstacles_to(*plan, tool, app);
  if (!app.dry_run || !plan->errors.empty())
    std::ranges::copy(obstacles, std::back_inserter(plan->errors));
  print_site_messages("warning: ", plan->warnings);
  if (auto bad = check_no_errors(plan->errors))
    return report(bad);
  if (show_site_plan(*plan, tool, app) != tool_exit::ok)
    return tool_exit::failed;
  auto failed = app.dry_run ? status{} : confirm_and_apply(*plan, cluster);
  auto outcome = failed ? report(failed) : print_applied(*plan, tool, app);
  // Only a dry run gets here with obstacles.
  if (auto refused = check_no_errors(obstacles))
    outcome = report(refused);
  return report_skipped(plan->skipped, outcome);
}

} // namespace

void print_site_messages(const char* prefix,
                         const std::vector<std::string>& lines) {
  constexpr size_t shown_limit = 100;
  for (size_t i = 0; i < std::min(lines.size(), shown_limit); ++i)
    std::fprintf(stderr, "agora: %s%s\n", prefix, printable(lines[i]).c_str());
  if (lines.size() > shown_limit)
    std::fprintf(stderr, "agora: %sand %zu more\n", prefix,
                 lines.size() - shown_limit);
}

status check_no_errors(const std::vector<std::string>& errors) {
  print_site_messages("", errors);
  return errors.empty() ? status{}
                        : fail(errc::invalid_argument, "nothing was changed");
}

void add_site_commands(command& line, const tool_settings& tool,
                       app_settings& app) {
  auto& out = line.subcommand(
    "export", "Writes the cluster's definitions as short YAML files.");
  out.flags_only();
  out.option("--out", app.file, "the directory of the site");
  out.flag("--force", app.force,
           "replace and remove the definitions that the site has");
  auto is_short = std::make_shared<bool>(false);
  out.flag("--short", *is_short,
           "write image, port, domains, health and volumes in place of "
           "Marathon's keys");
  out.on_run([&tool, &app, is_short] {
    return static_cast<int>(export_site(tool, app, *is_short));
  });
  auto& apply = line.subcommand(
    "apply", "Makes the cluster match the definitions in files.");
  apply.flags_only();
  apply.argument("PATH", app.file,
                 "a directory or a file; - for standard input");
  apply.flag("--dry-run", app.dry_run, "show the diff, and change nothing");
  apply.flag("--wait", app.wait,
             "wait for the deployments; fail unless all its apps then work");
  apply.option("--wait-timeout", app.wait_timeout,
               "stop waiting after this long; the deployments go on");
  apply.flag("--pull", app.pull, pull_help);
  apply.flag("--prune", app.prune, "delete what the site does not have");
  apply.flag("--stopped", app.stopped,
             "create apps without instances and jobs suspended; scale or "
             "resume no others");
  apply.flag("--force", app.force,
             "take over deployments that are in the way, accept missing "
             "secrets, stop the runs of pruned jobs, and set quota as "
             "`quota set --force` does");
  apply.on_run([&tool, &app] {
    return static_cast<int>(apply_site(tool, app));
  });
}

} // namespace agora
