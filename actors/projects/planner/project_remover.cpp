// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/project_remover.hpp"

#include "actors/doctor/volume_facts.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/console_jobs.hpp"
#include "runtime/contract/task_names.hpp"

#include <algorithm>

namespace agora::compose {

void project_remover::choose_objects() {
  auto holds_others = false;
  for (const auto& one : project.present)
    if (project.owns(one))
      removals.push_back({one.kind, one.id, {}, one.tenant});
    else
      holds_others |= one.id.starts_with(project.group + "/");
  if (const auto* group = project.find("group", project.group);
      group != nullptr && group->fields.members().empty() && !holds_others
      && !removals.empty())
    removals.push_back({"group", group->id, {}, group->tenant});
}

std::set<std::string>
project_remover::own_volumes(const std::optional<translation>& files) const {
  auto ids = released_volumes;
  if (files)
    for (const auto& one : files->objects) {
      if (one.kind == "volume")
        ids.insert(one.id);
      // Those of an image's VOLUMEs, which the files do not name.
      for (auto at = volumes.lower_bound(one.id + ".");
           one.kind == "app" && at != volumes.end()
           && at->first.starts_with(one.id + ".");
           ++at)
        ids.insert(at->first);
    }
  for (const auto& one : project.present)
    if (!files && project.owns(one))
      for (const auto& id :
           split_words(one.fields["labels"][volumes_label].text()))
        ids.insert(id);
  return ids;
}

std::set<std::string>
project_remover::binds(const std::optional<translation>& files) const {
  if (files)
    return files->binds;
  std::set<std::string> ids;
  for (const auto& entry : volumes)
    if ((entry.first + "-").starts_with(project.group + "/bind-"))
      ids.insert(entry.first);
  return ids;
}

void project_remover::choose_volumes(bool deletes,
                                     const std::optional<translation>& files) {
  auto own = own_volumes(files);
  auto spared = binds(files);
  std::map<std::string, std::string> other_users;
  for (const auto& one : project.present)
    if (!project.owns(one))
      for (const auto& id : mounted_volumes(one))
        other_users[id] = one.name();
  for (const auto& [id, volume] : volumes) {
    if (!id.starts_with(project.group + "/"))
      continue;
    auto objection = other_users.contains(id) ? other_users[id] + " mounts it"
                     : spared.contains(id)
                       ? "it holds a bind; `agora volume destroy` deletes it"
                     : own.contains(id)
                       ? ""
                       : "it is not known to be the project's; give its file "
                         "to `down -f`, or use `agora volume destroy`";
    (deletes && objection.empty() ? deleted : kept).push_back(id);
    if (deletes && !objection.empty())
      project.events.warn({join_words({id, objection}, " stays: ")});
  }
}

result<bool> project_remover::has_tasks() const {
  auto is_ending = [&](const session::TaskSummary& task) {
    auto path = origin_of_task(task.task_id().value()).path;
    return path.starts_with(project.group + "/")
           && std::ranges::none_of(
             project.present, [&](const site_object& one) {
               return (path == one.id || path == one.id + before_job_suffix
                       || path.starts_with(one.id + console_infix))
                      && !project.owns(one);
             });
  };
  auto tasks = project.live_tasks(false);
  if (!tasks)
    return tasks.error();
  return std::ranges::any_of(*tasks, is_ending);
}

result<std::vector<std::string>> project_remover::list_leftovers() const {
  auto ids = list_jobs_from(project.scheduler, project.group + "/");
  // A console outlives its service, so only another's object disowns it.
  auto is_own_console = [&](const std::string& id) {
    return id.find(console_infix) != std::string::npos
           && std::ranges::none_of(
             project.present, [&](const site_object& object) {
               return id.starts_with(object.id + console_infix)
                      && !project.owns(object);
             });
  };
  if (ids)
    std::erase_if(*ids, [&](const std::string& id) {
      return !id.starts_with(project.group + temporary_job_infix)
             && !is_own_console(id);
    });
  return ids;
}

status project_remover::destroy_volumes() const {
  for (const auto& id : deleted)
    if (auto failed
        = project.cluster.change_volume(volume_request(volumes.at(id), {})))
      return fail(code_of(failed), "volume " + id + ": " + text_of(failed));
  return {};
}

std::string
project_remover::listing_of(const std::vector<std::string>& ids) const {
  session::VolumeList list;
  for (const auto& one : project.facts.volumes.volumes())
    if (const doctor::volume_facts facts{one};
        std::ranges::count(ids, facts.name) > 0
        && volumes.at(facts.name).role == facts.role)
      *list.add_volumes() = one;
  return list.SerializeAsString();
}

result<site_plan> project_remover::show_plan() const {
  auto plan = project.plan(removals);
  if (auto bad = plan ? project.events.check(plan->errors) : plan.error())
    return bad;
  auto add = [&](const std::string& kind, const std::string& id) {
    plan->changes.emplace_back(json_object{{"kind", kind},
                                           {"id", id},
                                           {"action", "delete"},
                                           {"tenant", project.listing.tenant}});
  };
  auto leftovers = list_leftovers();
  if (!leftovers)
    return leftovers.error();
  for (const auto& id : *leftovers)
    add("job", id);
  for (const auto& id : deleted)
    add("volume", id);
  for (const auto& id : operated.deleted)
    add("app", id);
  for (const auto& [kind, id] : also_listed)
    add(kind, id);
  auto& shown = project.show(*plan);
  shown.set_kept_volumes(listing_of(kept));
  shown.set_destroyed_volumes(listing_of(deleted));
  return plan;
}

} // namespace agora::compose
