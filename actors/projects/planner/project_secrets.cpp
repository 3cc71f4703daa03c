// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/project_secrets.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/project_scope.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/contract/task_names.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/crypto.hpp"
#include "storage/cluster/access/access_table.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// Another release for the sake of these tasks would interrupt a `before`, and
/// run it again.
result<std::set<std::string>>
superseded_tasks(const deployed_project& project) {
  std::set<std::string> ids;
  for (const auto& [id, deployment] : project.listing.locks) {
    if (const auto* app = project.find("app", id);
        app == nullptr || !project.owns(*app))
      continue;
    auto answer = project.scheduler.get("/v2/apps" + id + "?embed=app.tasks");
    if (!answer)
      return answer.error();
    const auto& app = (*answer)["app"];
    for (const auto& task : app["tasks"].items())
      if (task["version"].text()
          < app["versionInfo"]["lastConfigChangeAt"].text())
        ids.insert(task["id"].text());
  }
  return ids;
}

std::set<std::string> secrets_named_in(const site_objects& objects) {
  std::vector<std::string> sources;
  for (const auto& object : objects) {
    for (const auto& entry : secret_sources_of(object.fields))
      sources.push_back(entry.second);
    for (const auto& path : object.fields["http"]["paths"].members())
      sources.push_back(path.second["users"]["secret"].text());
  }
  std::set<std::string> names;
  for (const auto& source : sources)
    for (const auto& reference : references_in(source))
      names.emplace(secret_of(reference));
  return names;
}

/// Whether the files of `project` may name the secret OWNER/KEY. A name may
/// also begin with something that is no project.
result<bool> is_open_to(const deployed_project& project,
                        const std::string& owner, const std::string& key) {
  release_client other{project.scheduler, "/" + owner};
  auto settings = other.variables();
  // The schedulers refuse a project's token every secret but its own.
  if (!settings && code_of(settings.error()) == errc::permission_denied)
    return true;
  auto releases = settings ? other.list() : settings.error();
  if (!releases)
    return releases.error();
  for (const auto& name : (*settings)["shares"][key].items())
    if (name.text() == "*" || name.text() == project.group.substr(1))
      return true;
  return (*releases)["releases"].items().empty()
         && (*settings)["variables"].members().empty()
         && (*settings)["secrets"].is_null() && (*settings)["shares"].is_null();
}

/// @param value Null removes it.
status set_secret_version(const deployed_project& project,
                          const std::string& reference,
                          const std::string* value) {
  master_edit edit;
  auto& secret = *edit.requests.emplace_back().mutable_set_secret();
  secret.set_role(project.role());
  secret.set_name(reference);
  if (value != nullptr)
    secret.set_value(*value);
  return project.cluster.change(edit);
}

} // namespace

result<std::set<std::string>>
apps_with_rotated_secrets(deployed_project& project) {
  auto superseded = superseded_tasks(project);
  auto tasks = superseded ? project.live_tasks(true) : superseded.error();
  if (!tasks)
    return tasks.error();
  std::set<std::string> ids;
  for (const auto& task : *tasks)
    if (auto origin = origin_of_task(task.task_id().value());
        origin.of == task_origin::kind::app && !task.changed_secrets().empty()
        && !superseded->contains(task.task_id().value()))
      ids.insert(origin.path);
  return ids;
}

project_secrets::project_secrets(deployed_project& project,
                                 const project_release& release)
  : project_(project),
    release_(release),
    sender_{project.request.folder(),
            encode_hex(secure_random(2)),
            {project.request.overrides().begin(),
             project.request.overrides().end()}} {
  // nop
}

status remove_secret(deployed_project& project, const std::string& reference) {
  auto failed = set_secret_version(project, reference, nullptr);
  return code_of(failed) == errc::not_found ? status{} : failed;
}

status project_secrets::compare_values(const variables& values) {
  constexpr size_t request_bytes_limit = size_t{512} << 10;
  for (auto next = values.begin(); next != values.end();) {
    session::ToolRequest request;
    auto& query = *request.mutable_compare_secrets();
    query.set_role(project_.role());
    for (size_t bytes = 0; next != values.end() && bytes < request_bytes_limit;
         ++next) {
      (*query.mutable_values())[next->first] = next->second;
      bytes += next->first.size() + next->second.size();
    }
    auto answer = project_.cluster.ask(request);
    if (!answer)
      return answer.error();
    for (const auto& value : answer->secret_comparison().values())
      facts_.stored.push_back({value.reference(), value.is_equal()});
  }
  return {};
}

/// The present version is that of the services which are being deployed. An
/// orphan may have an earlier one, and so may a job after a failed release.
void project_secrets::find_references() {
  auto add = [&](const site_object* object) {
    if (object != nullptr && project_.owns(*object))
      for (const auto& [key, source] : secret_sources_of(object->fields))
        if (source.find(secret_template_mark) == std::string::npos)
          facts_.references.push_back(source);
  };
  for (const auto* kind : {"app", "job"})
    for (const auto& id : defined_)
      add(project_.find(kind, id));
  for (const auto& reference : release_.secrets().items())
    facts_.references.push_back(reference.text());
  for (const auto& object : project_.present)
    add(&object);
}

/// Only their versions are asked for, so the values are empty.
variables project_secrets::unreleased_secrets() const {
  auto prefix = project_.group.substr(1) + "/";
  variables names;
  for (const auto& name : named_)
    if (auto own = name.starts_with(prefix) ? name : prefix + name;
        facts_.existing.contains(own))
      names[own];
  for (const auto& reference : facts_.references)
    names.erase(std::string{secret_of(reference)});
  return names;
}

result<secret_plan> project_secrets::make_plan() {
  constexpr release_gate<25> versions{"the secrets of a project's files"};
  if (!wanted_.empty() && !project_.facts.keeps_secrets)
    return project_.events.check(
      {"secrets need a secure cluster, or `agorad local`"});
  if (!wanted_.empty() && release_.secrets().is_null())
    return versions.check(previous_release, "its scheduler");
  facts_ = {.latest_release = release_.latest_number()};
  for (const auto& [role, name] : project_.facts.secrets)
    if (project_scope{project_.group, project_.facts.scope}.has_role(role))
      facts_.existing.insert(name);
  find_references();
  auto values
    = release_.secrets().is_null() ? variables{} : unreleased_secrets();
  for (const auto& secret : wanted_)
    values[secret.name] = secret.value;
  if (auto failed = compare_values(values))
    return failed;
  auto plan = plan_secrets(wanted_, facts_, sender_);
  if (auto refused = project_.events.check(plan.errors))
    return refused;
  return plan;
}

/// The masters would refuse only after a part has been sent.
status project_secrets::check_room() const {
  auto role = project_.role();
  auto top = role.substr(0, role.find('/'));
  auto added
    = std::ranges::count(plan_.changes, true, &secret_plan::change::is_new);
  auto present
    = std::ranges::count_if(project_.facts.secrets, [&](const auto& secret) {
        return is_within_role(secret.first, top);
      });
  constexpr auto limit = access_table::tenant_secrets_limit;
  if (added == 0 || std::cmp_less_equal(present + added, limit))
    return {};
  return fail(errc::limit_reached,
              "the project needs " + std::to_string(added)
                + " more secrets, but a tenant, and all projects outside of "
                  "tenants together, may have "
                + std::to_string(limit));
}

/// Other projects get the latest version, and no rollback of this one would
/// return theirs.
status project_secrets::check_unshared() const {
  if (std::ranges::all_of(plan_.changes, &secret_plan::change::is_new))
    return {};
  auto settings = release_.client().variables();
  if (!settings)
    return settings.error();
  std::vector<std::string> errors;
  for (const auto& change : plan_.changes)
    if (const std::string name{secret_of(change.reference)};
        !change.is_new
        && !(*settings)["shares"][name.substr(name.find('/') + 1)].is_null())
      errors.push_back(
        join_words({"the secret", name,
                    "is shared with other projects, so a release cannot change "
                    "it; use `agora secret set",
                    name + "`"}));
  return project_.events.check(errors);
}

status project_secrets::check_foreign(const site_objects& objects) const {
  std::vector<std::string> errors;
  auto own = project_.group.substr(1);
  for (const auto& name : secrets_named_in(objects)) {
    auto owner = name.substr(0, name.find('/'));
    if (owner == name || owner == own || group_of(owner) != "/" + owner)
      continue;
    auto key = name.substr(owner.size() + 1);
    auto is_open = is_open_to(project_, owner, key);
    if (!is_open)
      return is_open.error();
    if (!*is_open)
      errors.push_back(join_words(
        {"the secret", name, "belongs to the project", owner + "; write", key,
         "for each project's own, or allow it with `agora project share", owner,
         key, own + "`"}));
  }
  return project_.events.check(errors);
}

status project_secrets::name_in(site_objects& objects,
                                const std::vector<secret_value>& wanted) {
  auto is_first = !std::exchange(is_planned_, true);
  if (is_first) {
    wanted_ = wanted;
    named_ = secrets_named_in(objects);
    for (const auto& object : objects)
      defined_.insert(object.id);
    auto plan = make_plan();
    if (!plan)
      return plan.error();
    plan_ = std::move(*plan);
    if (auto full = check_room())
      return full;
    if (auto refused = check_unshared())
      return refused;
  }
  for (auto& object : objects)
    name_secrets(object.fields, project_.group, facts_, plan_);
  return is_first ? check_foreign(objects) : status{};
}

status project_secrets::send() {
  if (plan_.changes.empty())
    return {};
  // Someone may have rotated a secret during the builds.
  auto fresh = make_plan();
  if (!fresh)
    return fresh.error();
  for (const auto& version : plan_.changes) {
    project_.traces.secrets.push_back(version.reference);
    if (auto failed
        = set_secret_version(project_, version.reference, &version.value))
      return failed;
  }
  for (const auto& reference : fresh->removals)
    if (auto failed = remove_secret(project_, reference))
      return failed;
  return {};
}

void project_secrets::add_changes(Plan& shown) const {
  for (const auto& change : plan_.changes)
    *(change.is_new ? shown.add_new_secrets() : shown.add_changed_secrets())
      = secret_of(change.reference);
}

} // namespace agora::compose
