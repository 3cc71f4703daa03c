// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/release_views.hpp"

#include "actors/frameworks/service/model/pinned_images.hpp"
#include "actors/frameworks/service/projects/bind_history.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// The newest release that `has` holds for, a successful one if possible.
/// @returns null for none.
json_value
number_of_release(const release_list& list,
                  const std::function<bool(const ReleaseRecord&)>& has) {
  json_value number;
  auto is_success = false;
  for (const auto& [own, release] : list)
    if (auto has_succeeded = release.state() == ReleaseRecord::SUCCEEDED;
        (has_succeeded || !is_success) && has(release)) {
      number = own;
      is_success = has_succeeded;
    }
  return number;
}

/// By configuration: how many of its instances work.
std::map<timestamp, size_t> working_instances(const service_entry& service) {
  std::map<timestamp, size_t> counts;
  for (const auto& [id, one] : service.instances)
    if (one.is_proven() && !one.record.stopping())
      ++counts[one.record.config()];
  return counts;
}

bool is_serving(const service_parts& view, const ReleaseRecord& release) {
  const auto& table = view.context.table;
  auto is_there = [&](const auto& entry) {
    const auto* service = table.find(entry.first);
    const auto* target = service != nullptr ? service->target() : nullptr;
    if (target == nullptr)
      return false;
    const auto* old = service->old_spec();
    return is_same_config(entry.second, old != nullptr ? *old : *target);
  };
  return &release == last_success(view.releases.table().of(release.group()))
         && !release.apps().empty()
         && std::ranges::all_of(release.apps(), is_there);
}

void add_running_apps(json_array& runs, const service_table& table,
                      const release_list& list) {
  ReleaseRecord now;
  now.set_group(list.begin()->second.group());
  take_apps(now, table);
  for (const auto& entry : entries_below(table.services, now.group())) {
    const auto& id = entry.first;
    if (!now.apps().contains(id))
      continue;
    auto counts = working_instances(entry.second);
    if (counts.empty())
      counts[entry.second.target()->config()] = 0;
    for (const auto& [config, count] : counts) {
      const auto* spec = entry.second.find_config(config);
      auto number = number_of_release(list, [&](const ReleaseRecord& one) {
        return spec != nullptr && one.apps().contains(id)
               && is_same_config(one.apps().at(id), *spec);
      });
      runs.emplace_back(
        json_object{{"kind", "app"}, {"id", id}, {"instances", count}});
      if (!number.is_null())
        runs.back().set("release", number);
    }
  }
}

void add_running_jobs(json_array& runs, const release_list& list) {
  std::map<std::string, std::string> defined;
  for (const auto& [number, release] : list) {
    auto has_succeeded = release.state() == ReleaseRecord::SUCCEEDED;
    if (has_succeeded)
      defined.clear();
    for (const auto& entry : release.jobs())
      if (has_succeeded
          || (entry.second.is_early() && release.has_early_jobs()))
        defined[entry.first] = entry.second.fields();
  }
  for (const auto& job : defined)
    runs.emplace_back(json_object{
      {"kind", "job"},
      {"id", job.first},
      {"release", number_of_release(list, [&](const ReleaseRecord& one) {
         return one.jobs().contains(job.first)
                && one.jobs().at(job.first).fields() == job.second;
       })}});
}

/// By the id of each app and job that has an image; by digest where it is
/// known.
std::map<std::string, std::string> images_of(const ReleaseRecord& release) {
  std::map<std::string, std::string> images;
  std::map<std::string, std::string> pinned;
  for (const auto& entry : release.apps()) {
    auto app = entry.second.app();
    use_pinned_image(entry.second, app);
    if (const auto& image = app.container().docker().image(); !image.empty())
      images[entry.first]
        = pinned[entry.second.app().container().docker().image()] = image;
  }
  for (const auto& entry : release.jobs())
    if (auto fields = parse_json(entry.second.fields())) {
      auto image = (*fields)["image"].is_null()
                     ? (*fields)["container"]["docker"]["image"].text()
                     : (*fields)["image"].text();
      // A job has no pin, but mostly the image of one of the apps.
      if (!image.empty())
        images.emplace(entry.first,
                       pinned.contains(image) ? pinned[image] : image);
    }
  return images;
}

/// By the id of each shared volume that it mounts: whether `up` has made it for
/// the project, by its label. The others are external.
std::map<std::string, bool> mounted_volumes_of(const ReleaseRecord& release) {
  constexpr const char* label = "compose.volumes";
  std::map<std::string, bool> volumes;
  std::string own;
  for (const auto& entry : release.apps()) {
    const auto& app = entry.second.app();
    own += " " + (app.labels().contains(label) ? app.labels().at(label) : "");
    for (const auto& mount : app.container().host_volumes())
      volumes[mount.shared()] = false;
  }
  for (const auto& entry : release.jobs())
    if (auto fields = parse_json(entry.second.fields())) {
      own += " " + (*fields)["labels"][label].text();
      for (const auto& mount : (*fields)["container"]["volumes"].items())
        volumes[mount["shared"].text()] = false;
    }
  volumes.erase("");
  for (const auto& id : split_words(own))
    volumes[id] = true;
  return volumes;
}

} // namespace

const ReleaseRecord* standing_failure(const service_parts& view,
                                      const std::string& group) {
  const auto* latest = latest_release(view.releases.table().of(group));
  auto apps = entries_below(view.context.table.services, group);
  return latest != nullptr && latest->state() == ReleaseRecord::FAILED
             && apps.begin() != apps.end()
           ? latest
           : nullptr;
}

json_value release_summary(const service_parts& view,
                           const ReleaseRecord& release) {
  json_value out
    = json_object{{"project", release.group().substr(1)},
                  {"number", release.number()},
                  {"state", ReleaseRecord::State_Name(release.state())},
                  {"serving", is_serving(view, release)},
                  {"commit", release.commit()},
                  {"message", release.subject()},
                  {"author", release.author()},
                  {"createdAt", format_time(release.created_at())}};
  if (release.has_request())
    out.set("request", release.request());
  if (release.has_ended_at())
    out.set("endedAt", format_time(release.ended_at()));
  if (release.has_restores())
    out.set("restores", release.restores());
  if (const auto& list = view.releases.table().of(release.group());
      release.has_restores() && &release == latest_release(list))
    out.set("unreturnedBinds",
            to_json_array(unreturned_binds(release, list, view.context.table)));
  if (release.has_rolled_back_by())
    out.set("rolledBackBy", release.rolled_back_by());
  if (release.has_failure())
    out.set("failure", release.failure());
  if (release.was_cancelled())
    out.set("cancelled", true);
  if (release.state() == ReleaseRecord::RUNNING || release.removes_jobs())
    out.set("waitsFor", view.releases.explain(release.group()));
  if (release.state() != ReleaseRecord::SUCCEEDED)
    out.set("hasEarlyJobs", release.has_early_jobs())
      .set("overtaken", release.was_overtaken());
  return out;
}

json_value release_details(const service_parts& view,
                           const ReleaseRecord& release) {
  const auto& list = view.releases.table().of(release.group());
  auto images = images_of(release);
  auto volumes = mounted_volumes_of(release);
  json_array runs;
  add_running_apps(runs, view.context.table, list);
  add_running_jobs(runs, list);
  return release_summary(view, release)
    .set("images", json_object{images.begin(), images.end()})
    .set("volumes", json_object{volumes.begin(), volumes.end()})
    .set("runs", std::move(runs));
}

} // namespace agora::service
