// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/image_inspector.hpp"

#include "runtime/resources/named_volumes.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// The role that the app gets, whose policy may alone allow its image.
json_value role_of_app(const deployed_project& project,
                       const site_object& app) {
  if (project.apps_needing_volumes.contains(app.id))
    return default_volume_role;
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

json_value inspection_keys(const deployed_project& project,
                           const site_object& service, bool pulls) {
  const json_value docker = json_object{{"forcePullImage", pulls}};
  return json_object{{"outputs", json_array(1, "VOLUMES")},
                     {"role", role_of_app(project, service)},
                     {"constraints", service.fields["constraints"]},
                     {"container", json_object{{"docker", docker}}}};
}

} // namespace

const image_inspector::inspection&
image_inspector::inspect(const site_object& service, bool pulls) {
  const std::tuple key{service.fields["image"].text(), pulls,
                       project_.apps_needing_volumes.contains(service.id)};
  if (!inspections_.contains(key))
    inspections_.emplace(
      key,
      inspection{{project_.scheduler, project_.open_jobs(), service, "volumes",
                  inspection_keys(project_, service, pulls), false},
                 project_.now});
  return inspections_.at(key);
}

bool image_inspector::is_busy() const {
  return std::ranges::any_of(inspections_, [](const auto& entry) {
    return !entry.second.run;
  });
}

step_pause image_inspector::look() {
  constexpr std::chrono::seconds silent_time{2};
  step_pause pause{};
  auto is_pulling = std::ranges::any_of(inspections_, [](const auto& entry) {
    return !entry.second.run && entry.second.job.is_placed();
  });
  for (auto& [key, pending] : inspections_) {
    // Under a quota, it may have to wait for the room of another.
    if (is_pulling && !pending.job.is_placed())
      pending.began = project_.now;
    auto waited = project_.now - pending.began;
    if (!pending.run)
      pending.run = pending.job.look(
        true, waited, {project_.timeout(), project_.wait_timeout()});
    if (pending.run)
      continue;
    if (waited > silent_time && pending.job.is_placed())
      project_.events.tell_progress("pulling " + std::get<0>(key));
    pause = std::max(pause, pause_after(waited));
  }
  return pause;
}

} // namespace agora::compose
