// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/project_rules.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/contract/stored_wording.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "tools/agora/commands/compose/shim_job.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::compose {

namespace {

std::set<std::string> paths_in(const json_value& text) {
  std::set<std::string> paths;
  if (auto list = parse_json(text.text()))
    for (const auto& path : list->items())
      paths.insert(path.text());
  return paths;
}

bool is_inspected(const deployed_project& project, const site_object& app) {
  const auto* old = project.find("app", app.id);
  return old != nullptr && !project.settings.pull
         && !old->fields["labels"][image_volumes_label].is_null()
         && old->fields["labels"][unknown_image_label].is_null()
         && old->fields["container"]["docker"]["image"].text()
              == app.fields["image"].text();
}

/// The role that the app gets, whose policy may alone allow its image.
json_value role_of(const deployed_project& project, const site_object& app) {
  const auto& role = app.fields["role"];
  auto is_shared = [](const json_value& mount) {
    return !mount["shared"].is_null();
  };
  return (role.is_null() || role.text() == "*") && project.role() == "*"
             && project.listing.tenant.empty()
             && std::ranges::any_of(app.fields["container"]["volumes"].items(),
                                    is_shared)
           ? json_value{default_volume_role}
           : role;
}

/// Has an agent pull each image of `services`, and report its VOLUMEs.
/// @returns the runs by image.
std::map<std::string, result<json_value>>
run_inspections(deployed_project& project, const site_objects& services) {
  // All start before the first is awaited, so that the pulls overlap.
  std::map<std::string, shim_job> jobs;
  for (const auto& service : services)
    jobs.try_emplace(
      service.fields["image"].text(), project, service, "volumes",
      inspection_keys(project, service, project.settings.pull), false);
  std::map<std::string, result<json_value>> runs;
  for (auto& [image, job] : jobs)
    runs.emplace(image, job.await(true));
  return runs;
}

bool mounts_volume(const site_object& app, const std::string& volume) {
  return std::ranges::any_of(app.fields["container"]["volumes"].items(),
                             [&](const json_value& mount) {
                               return mount["shared"].text() == volume;
                             });
}

} // namespace

status choose_rules(deployed_project& project, std::optional<bool> wanted) {
  std::optional<bool> deployed;
  for (const auto& one : project.present) {
    if (one.kind == "rule" || !project.owns(one)
        || shim_job::is_leftover(project, one))
      continue;
    deployed = deployed == true || !one.fields["dockerRules"].is_null();
    if (const auto& known = one.fields["labels"][image_volumes_label];
        !known.is_null())
      project.options.image_volumes[one.id] = paths_in(known);
  }
  if (wanted == false && deployed == true && !project.is_forced)
    return fail(
      errc::conflict,
      "without Docker's rules, services no longer see the data in their "
      "images' VOLUMEs and in single files; add --force to accept that");
  if (!wanted && deployed == false)
    return fail(
      errc::conflict,
      "this project runs without Docker's rules, so no volume keeps what its "
      "services have written to their images' VOLUMEs and to binds with "
      "files. Save that with `agora cp`, and run `agora up --docker-rules`; "
      "--docker-rules=false keeps the old rules");
  if (wanted == true && deployed == false)
    print_site_messages("warning: ",
                        {"with these rules, services start without what they "
                         "have written outside of their volumes; `agora cp` "
                         "saves it beforehand"});
  project.options.docker_rules = wanted.value_or(true);
  return {};
}

json_array health_of_apps(const deployed_project& project) {
  auto list = project.cluster.scheduler(project.listing.tenant)
                .get("/agora/health" + project.group);
  return list ? (*list)["services"].items() : json_array{};
}

json_value inspection_keys(const deployed_project& project,
                           const site_object& service, bool pulls) {
  const json_value docker = json_object{{"forcePullImage", pulls}};
  return json_object{{"outputs", json_array(1, "VOLUMES")},
                     {"role", role_of(project, service)},
                     {"constraints", service.fields["constraints"]},
                     {"container", json_object{{"docker", docker}}}};
}

std::set<std::string> missing_images(deployed_project& project,
                                     const site_objects& services) {
  std::set<std::string> images;
  for (const auto& [image, run] : run_inspections(project, services)) {
    if (run)
      continue;
    // A registry that is down must not put this folder in a tag's place. A
    // run's attempt has only the sentence of its last status.
    auto why = text_of(run.error());
    if (stored_wording::cause_in(why).kind() == v1::TaskCause::IMAGE_MISSING) {
      print_site_messages("building in place of the pull: ", {why});
      images.insert(image);
    } else {
      print_site_messages(
        "warning: ",
        {join_words({image, "may exist, so only --build builds it:", why})});
    }
  }
  return images;
}

std::set<std::string> inspect_images(deployed_project& project,
                                     const site_objects& wanted) {
  site_objects apps;
  for (const auto& object : wanted)
    if (object.kind == "app" && !is_inspected(project, object))
      apps.push_back(object);
  const auto runs = run_inspections(project, apps);
  for (const auto& [image, run] : runs)
    if (!run)
      print_site_messages("warning: ",
                          {"the VOLUMEs of " + image
                           + " are not known: " + text_of(run.error())});
  std::set<std::string> unknown;
  for (const auto& app : apps)
    if (const auto& run = runs.at(app.fields["image"].text()))
      project.options.image_volumes[app.id]
        = paths_in((*run)["outputs"]["VOLUMES"]);
    else
      unknown.insert(app.id);
  return unknown;
}

status check_volumes_stay(const deployed_project& project,
                          const site_objects& wanted) {
  for (const auto& app : wanted) {
    const auto* old = app.kind == "app" ? project.find("app", app.id) : nullptr;
    if (old == nullptr || project.is_forced)
      continue;
    auto paths = paths_in(old->fields["labels"][image_volumes_label]);
    if (const auto& known = project.options.image_volumes;
        known.contains(app.id))
      for (const auto& path : known.at(app.id))
        paths.erase(path);
    for (const auto& mount : old->fields["container"]["volumes"].items())
      if (const auto& volume = mount["shared"].text();
          paths.contains(mount["containerPath"].text()) && !volume.empty()
          && !mounts_volume(app, volume))
        return fail(
          errc::conflict,
          fmt::format("{}: its new image has no VOLUME {}, so it would start "
                      "without the data in {}; list that path in its "
                      "`volumes`, or add --force",
                      app.id, mount["containerPath"].text(), volume));
  }
  return {};
}

std::set<std::string> stopped_apps(const deployed_project& project) {
  std::set<std::string> ids;
  for (const auto& one : health_of_apps(project))
    if (one["health"]["code"].text() == codes::not_restarted)
      ids.insert(one["id"].text());
  return ids;
}

} // namespace agora::compose
