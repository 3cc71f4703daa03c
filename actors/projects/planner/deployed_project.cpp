// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/deployed_project.hpp"

#include "actors/planning/volumes/move_requests.hpp"
#include "actors/projects/site/site_applier.hpp"
#include "actors/projects/site/volume_objects.hpp"
#include "runtime/contract/project_definitions.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora::compose {

std::set<std::string> mounted_volumes(const site_object& object) {
  std::set<std::string> ids;
  for (const auto& mount : object.fields["container"]["volumes"].items())
    ids.insert({mount["shared"].text(), mount["external"]["name"].text()});
  ids.erase("");
  return ids;
}

deployed_project::deployed_project(site_access access, std::string id,
                                   ProjectRequest asked)
  : request_id(std::move(id)),
    request(std::move(asked)),
    cluster(std::move(access)) {
  scheduler.send = [this, own = cluster.scheduler_of(request.tenant())](
                     const scheduler_request& sent) {
    // A tenant's scheduler could page without end.
    constexpr size_t step_bytes_limit = size_t{256} << 20;
    constexpr size_t request_bytes = size_t{16} << 10;
    auto answer
      = step_bytes < step_bytes_limit
          ? own.send(sent)
          : fail(errc::too_large, "the scheduler's answers do not end");
    if (!answer)
      return answer;
    step_bytes += request_bytes + answer->bytes;
    for (const auto& warning : answer->warnings)
      events.warn({warning.text});
    return answer;
  };
  cluster.scheduler_of = [this](const std::string&) {
    return scheduler;
  };
  cluster.pause_for_startup = [this] {
    awaits_agent = true;
    return false;
  };
  // Always forced, because plan() decides what may be taken over.
  cluster.change_query = "&force=true";
  cluster.apps_query = "&replaceFailed=true&pull=" + to_json(request.pull())
                       + "&strict=" + to_json(request.wait());
}

status deployed_project::load() {
  auto top = cluster.list(request.tenant());
  auto its_jobs = top ? cluster.list_jobs(top->tenant) : top.error();
  auto known = its_jobs ? cluster.facts(top->tenant) : its_jobs.error();
  auto info = known ? scheduler.get("/v2/info") : known.error();
  if (!info)
    return info.error();
  listing = std::move(*top);
  facts = std::move(*known);
  for (const auto& secret : expected_secrets)
    facts.secrets.emplace(role(), secret);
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
  options.volumes.clear();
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
    return object.fields["labels"][project_member_label].text() == name;
  // A rule has no labels, and outlives an app whose first release has failed.
  const auto* app = find("app", object.id);
  return object.fields["acl"].text() == catch_all_acl
         && (app != nullptr ? owns(*app) : find("pod", object.id) == nullptr);
}

result<std::vector<session::TaskSummary>>
deployed_project::live_tasks(bool with_changed_secrets) const {
  session::ToolRequest question;
  auto& query = *question.mutable_get_tasks();
  query.set_name(group);
  query.set_with_changed_secrets(with_changed_secrets);
  query.set_limit(UINT32_MAX);
  for (auto state : {v1::TASK_STAGING, v1::TASK_STARTING, v1::TASK_RUNNING,
                     v1::TASK_KILLING})
    query.add_states(state);
  auto answer = cluster.ask(question);
  auto frameworks
    = answer ? planning::list_frameworks(cluster.ask) : answer.error();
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
  size_t bytes = 0;
  for (const auto& object : wanted)
    bytes += object.fields.is_null() ? 0 : to_json(object.fields).size();
  if (bytes > project_bytes_limit)
    return fail(errc::too_large,
                "the project's definitions have " + std::to_string(bytes >> 10)
                  + " KiB, and a release holds 4 MiB; split the project");
  // Only deletions are no release, and may be split.
  auto made = plan_site(wanted, listing, facts, cluster.queries(),
                        {.force = is_forced, .is_whole = bytes > 0});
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

Plan& deployed_project::show(const site_plan& planned) {
  auto& shown = *events.add().mutable_plan();
  shown.set_changes(to_json(planned.changes));
  shown.set_unchanged(static_cast<uint32_t>(planned.unchanged));
  shown.set_retained_apps(to_json(planned.deletes));
  return shown;
}

status deployed_project::change_volumes(site_plan& planned) {
  if (planned.of_masters.empty())
    return {};
  // Another command may have made one during the builds.
  auto list = planning::list_volumes(cluster.ask);
  if (!list)
    return list.error();
  const auto existing = named_volumes_in(*list, facts.scope);
  for (const auto& edit : std::exchange(planned.of_masters, {})) {
    if (auto failed = cluster.change_volume(edit.requests.at(0)))
      return fail(code_of(failed), edit.object.message(text_of(failed)));
    if (!existing.contains(edit.object.id))
      traces.volumes.push_back(edit.object.id);
  }
  return {};
}

status deployed_project::apply(site_plan& planned) {
  auto failed = carry_out(planned, cluster);
  if (!failed && !planned.skipped.empty())
    failed = planned.skipped.begin()->second;
  return failed ? fail(code_of(failed),
                       text_of(failed)
                         + "; the project may be partly changed, and the same "
                           "command goes on from there")
                : failed;
}

JobScope deployed_project::open_jobs() {
  traces.has_jobs = true;
  JobScope scope;
  scope.set_project(name);
  scope.set_prefix(job_prefix());
  scope.set_tenant(listing.tenant);
  scope.set_role(role());
  scope.set_has_memory_quota(options.has_memory_quota);
  return scope;
}

} // namespace agora::compose
