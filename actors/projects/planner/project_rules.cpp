// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/project_rules.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"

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
  return old != nullptr && !project.request.pull()
         && !old->fields["labels"][image_volumes_label].is_null()
         && old->fields["labels"][unknown_image_label].is_null()
         && old->fields["container"]["docker"]["image"].text()
              == app.fields["image"].text();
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
    if (one.kind == "rule" || !project.owns(one) || project.is_temporary(one))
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
    project.events.warn({"with these rules, services start without what they "
                         "have written outside of their volumes; `agora cp` "
                         "saves it beforehand"});
  project.options.docker_rules = wanted.value_or(true);
  return {};
}

json_array health_of_apps(const deployed_project& project) {
  auto list = project.scheduler.get("/agora/health" + project.group);
  return list ? (*list)["services"].items() : json_array{};
}

std::optional<std::set<std::string>>
missing_images(deployed_project& project, image_inspector& inspector,
               const site_objects& services) {
  for (const auto& service : services)
    inspector.inspect(service, project.request.pull());
  if (inspector.is_busy())
    return std::nullopt;
  std::set<std::string> images;
  for (const auto& service : services) {
    const auto& image = service.fields["image"].text();
    const auto& seen = inspector.inspect(service, project.request.pull());
    if (*seen.run)
      continue;
    // A registry that is down must not put this folder in a tag's place.
    auto why = text_of(seen.run->error());
    if (seen.job.lacks_image()) {
      project.events.note("building in place of the pull: " + why);
      images.insert(image);
    } else {
      project.events.warn(
        {join_words({image, "may exist, so only --build builds it:", why})});
    }
  }
  return images;
}

std::optional<std::set<std::string>>
inspect_images(deployed_project& project, image_inspector& inspector,
               const site_objects& wanted) {
  std::map<const site_object*, const image_inspector::inspection*> seen;
  for (const auto& object : wanted)
    if (object.kind == "app" && !is_inspected(project, object))
      seen[&object] = &inspector.inspect(object, project.request.pull());
  if (inspector.is_busy())
    return std::nullopt;
  std::set<std::string> unknown;
  for (const auto& [app, inspection] : seen) {
    const auto& run = *inspection->run;
    if (run) {
      project.options.image_volumes[app->id]
        = paths_in((*run)["outputs"]["VOLUMES"]);
      continue;
    }
    project.events.warn(
      {join_words({"the VOLUMEs of", app->fields["image"].text(),
                   "are not known:", text_of(run.error())})});
    unknown.insert(app->id);
  }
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
