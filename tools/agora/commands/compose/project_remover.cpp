// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/project_remover.hpp"

#include "actors/doctor/volume_facts.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/task_names.hpp"
#include "tools/agora/commands/compose/shim_job.hpp"
#include "tools/agora/commands/container/console_command.hpp"
#include "tools/agora/commands/site/site_commands.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"

#include <algorithm>
#include <thread>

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
project_remover::own_volumes(const std::optional<model>& source) const {
  auto ids = released_volumes;
  if (source)
    for (const auto& one : translate(*source, project.options).objects) {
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
    if (!source && project.owns(one))
      for (const auto& id :
           split_words(one.fields["labels"][volumes_label].text()))
        ids.insert(id);
  return ids;
}

std::set<std::string>
project_remover::binds(const std::optional<model>& source) const {
  if (source)
    return translate(*source, project.options).binds;
  std::set<std::string> ids;
  for (const auto& entry : volumes)
    if ((entry.first + "-").starts_with(project.group + "/bind-"))
      ids.insert(entry.first);
  return ids;
}

void project_remover::choose_volumes(bool deletes,
                                     const std::optional<model>& source) {
  auto own = own_volumes(source);
  auto spared = binds(source);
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
      print_site_messages("warning: ",
                          {join_words({id, objection}, " stays: ")});
  }
}

status project_remover::await_tasks(
  std::chrono::steady_clock::time_point deadline) const {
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
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{100})) {
    auto tasks = project.live_tasks(false);
    if (tasks && std::ranges::none_of(*tasks, is_ending))
      return {};
    if (std::chrono::steady_clock::now() >= deadline)
      return tasks ? fail(errc::timeout, "tasks of " + project.group
                                           + " still run after --wait-timeout")
                   : tasks.error();
  }
}

status project_remover::remove(site_plan& plan) const {
  auto deadline
    = std::chrono::steady_clock::now() + project.settings.wait_timeout;
  if (auto failed = project.apply(plan, true))
    return failed;
  if (auto failed = shim_job::remove_leftovers(project))
    return failed;
  if (auto failed = await_tasks(deadline))
    return failed;
  for (const auto& id : deleted)
    if (auto failed
        = destroy_named_volume(project.cluster.masters, volumes.at(id)))
      return fail(code_of(failed), "volume " + id + ": " + text_of(failed));
  return {};
}

void project_remover::name_data(const std::vector<std::string>& ids,
                                data_fate fate) const {
  session::VolumeList list;
  for (const auto& one : project.facts.volumes.volumes())
    if (const doctor::volume_facts facts{one};
        std::ranges::count(ids, facts.name) > 0
        && volumes.at(facts.name).role == facts.role)
      *list.add_volumes() = one;
  const auto& tool = project.cluster.tool;
  print_notice(tool, data_notice(tool, list, fate), project.settings.dry_run);
}

result<site_plan> project_remover::show_plan() const {
  auto plan = project.plan(removals);
  if (auto bad = plan ? check_no_errors(plan->errors) : plan.error())
    return bad;
  auto add = [&](const std::string& kind, const std::string& id) {
    plan->changes.emplace_back(json_object{{"kind", kind},
                                           {"id", id},
                                           {"action", "delete"},
                                           {"tenant", project.listing.tenant}});
  };
  auto leftovers = shim_job::list_leftovers(project);
  if (!leftovers)
    return leftovers.error();
  for (const auto& id : *leftovers)
    add("job", id);
  for (const auto& id : deleted)
    add("volume", id);
  for (const auto& [kind, id] : also_listed)
    add(kind, id);
  if (auto failed = project.show(*plan))
    return failed;
  name_data(kept, data_fate::kept);
  name_data(deleted, data_fate::destroyed);
  return plan;
}

status project_remover::print_outcome(const site_plan& plan) const {
  if (project.cluster.tool.json())
    return write_json(json_object{{"group", project.group},
                                  {"changes", plan.changes},
                                  {"keptVolumes", to_json_array(kept)}});
  return write_output(
    kept.empty()
      ? ""
      : "these volumes stay: " + printable(join_words(kept, ", ")) + "\n");
}

} // namespace agora::compose
