// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/api/object_change.hpp"
#include "actors/frameworks/definition/api/scheduler_totals.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/launch/launch_sample.hpp"
#include "actors/frameworks/job/api/job_views.hpp"
#include "actors/frameworks/job/api/native_routes.hpp"
#include "actors/frameworks/job/api/project_jobs.hpp"
#include "actors/frameworks/job/model/attempt_builder.hpp"
#include "actors/frameworks/kit/companion_client.hpp"
#include "actors/frameworks/kit/placement/demand_codec.hpp"

#include <charconv>

namespace agora::jobs::native {

namespace {

using action = deployed_job::action;

const char* action_name(action what) {
  return what == action::create   ? "create"
         : what == action::update ? "update"
                                  : "none";
}

/// A dry run's `changes`.
kit::list_response describe_change(const job_context& before,
                                   const job_change& change,
                                   const std::vector<deployed_job>& outcomes) {
  kit::list_response changes{"changes"};
  for (size_t i = 0; i < outcomes.size(); ++i) {
    const auto& job = change.deployed[i].job;
    if (outcomes[i].what == action::create) {
      auto fields = definition_view(job, before.scope);
      fields.take("id");
      changes.add(service::object_change("job", job.id(), {}, fields));
    } else if (outcomes[i].what == action::update) {
      auto stored = before.jobs.all().at(job.id()).definition();
      changes.add(service::object_change("job", job.id(), write_job(stored),
                                         write_job(job)));
    }
  }
  for (const auto& id : change.removed)
    if (before.jobs.find(id) != nullptr)
      changes.add(service::object_change("job", id, json_object{}, {}));
  return changes;
}

json_array describe_secrets(const job_change& change) {
  json_array secrets;
  for (const auto& [job, path] : change.deployed) {
    std::set<std::string> names;
    service::add_used_secrets(job.task(), names);
    for (const auto& name : names)
      secrets.emplace_back(json_object{{"kind", "job"},
                                       {"id", job.id()},
                                       {"instances", job.suspended() ? 0 : 1},
                                       {"role", job.task().role()},
                                       {"name", name}});
  }
  return secrets;
}

json_array describe_samples(const job_context& context,
                            const job_change& change) {
  json_array samples;
  for (const auto& [job, path] : change.deployed) {
    auto request = placement_request_of(job, context.home_region);
    request.count = 1;
    samples.push_back(service::launch_sample(
      job.id(), kit::demand_of(request, job.id()), {job.task()}));
  }
  return samples;
}

json_array describe_totals(const job_context& before,
                           const job_change& change) {
  const auto& jobs = before.jobs;
  auto count = jobs.all().size();
  auto bytes = jobs.bytes();
  std::set<std::string> roles;
  auto drop = [&](const std::string& id) {
    if (const auto* stored = jobs.find(id)) {
      --count;
      bytes -= job_table::bytes_of(stored->definition());
    }
  };
  std::ranges::for_each(change.removed, drop);
  for (const auto& item : change.deployed) {
    drop(item.job.id());
    ++count;
    bytes += job_table::bytes_of(item.job);
    roles.insert(item.job.task().role());
  }
  return {service::counted_total("jobs", before.limits.jobs, jobs.all().size(),
                                 count),
          service::counted_total("bytes of job definitions",
                                 before.limits.definition_bytes, jobs.bytes(),
                                 bytes),
          service::roles_total("roles of jobs", jobs.roles(), roles)};
}

/// Someone who has stopped a harmful job must not start it by a release or a
/// rollback, unless the project's files say so.
void keep_suspension(Job& job, const job_entry* stored, const std::string& path,
                     findings& found) {
  if (stored == nullptr || !stored->suspended
      || stored->record.suspended_by_release())
    return;
  job.set_suspended(true);
  found.warn(path + "/suspended",
             "stays so, since the files do not name it; `agora job resume` "
             "changes it");
}

job_change read_site(job_call& call, const job_context& before) {
  job_change change{.force = call.flag("force")};
  change.holds = call.body["hold"].is_true();
  change.have_succeeded = call.body["succeeded"].is_true();
  for (const auto& id : call.body["once"].items())
    change.repeated.push_back(id.text());
  size_t index = 0;
  for (const auto& object : call.body["objects"].items()) {
    if (call.found.errors.size() == findings::limit)
      break;
    auto path = service::item_path("/", index++);
    call.found.require(object["kind"].text() == "job", path + "/kind",
                       "must be job");
    if (object["delete"].is_true()) {
      change.removed.insert(object["id"].text());
      continue;
    }
    auto definition = object["fields"];
    auto job = read_job(definition.set("id", object["id"]), path, call.found);
    const auto* stored = before.jobs.find(job.id());
    if (object["keep"].is_true() && object["fields"]["suspended"].is_null())
      keep_suspension(job, stored, path, call.found);
    else if (object["keep"].is_true() && job.suspended())
      change.suspended_by_release.insert(job.id());
    if (call.flag("stopped"))
      job.set_suspended(stored == nullptr || stored->suspended);
    change.deployed.push_back({std::move(job), path});
  }
  return change;
}

/// Turns "/(2)/cmd: TEXT" into a finding of the third object.
void add_site_finding(json_array& list, const std::string& text,
                      const json_array& objects, const std::string& code = {}) {
  auto index = objects.size();
  if (text.starts_with("/("))
    std::from_chars(text.data() + 2, text.data() + text.size(), index);
  if (index >= objects.size())
    return service::add_finding(list, text, {}, {}, code);
  auto rest = text.substr(text.find(')') + 1);
  service::add_finding(list, rest.substr(rest.starts_with(": ") ? 2 : 0), "job",
                       objects[index]["id"], code);
}

http_response plan_site(job_call& call, const job_context& before,
                        job_commands dry_run) {
  auto change = read_site(call, before);
  if (auto denied = check_project_change(call, change))
    return access_response(denied);
  auto outcomes = dry_run.deploy(change, call.found);
  const auto& objects = call.body["objects"].items();
  json_array errors;
  json_array warnings;
  for (const auto& error : call.found.errors)
    add_site_finding(errors, service::error_text(error), objects);
  for (const auto& warning : std::exchange(call.found.warnings, {}))
    add_site_finding(warnings, warning, objects, call.found.code_for(warning));
  if (!outcomes && errors.empty())
    service::add_finding(errors, text_of(outcomes.error()));
  auto changes = outcomes ? describe_change(before, change, *outcomes)
                          : kit::list_response{"changes"};
  return changes.finish(
    {{"deletes", json_array{}},
     {"secrets", outcomes ? describe_secrets(change) : json_array{}},
     {"totals", outcomes && !project_of(call) ? describe_totals(before, change)
                                              : json_array{}},
     // A new tenant has no role yet that the master could check against.
     {"samples", outcomes && &before == &call.view
                   ? describe_samples(before, change)
                   : json_array{}},
     {"errors", std::move(errors)},
     {"warnings", std::move(warnings)}});
}

/// A tenant's jobs are checked before the tenant is created.
http_response plan_new_tenant(job_call& call) {
  job_machine empty{0,
                    {call.body["tenant"].text(), call.body["role"].text(),
                     call.view.scope.default_network},
                    tenant_job_limits};
  empty.set_time(call.view.now);
  empty.begin();
  return plan_site(call, empty.view(), empty.commands(true));
}

job_change read_definitions(const json_value& body, findings& found) {
  job_change change;
  if (!body.is<json_array>())
    change.deployed.push_back({read_job(body, "", found)});
  for (const auto& item : body.items()) {
    if (found.errors.size() == findings::limit)
      break;
    auto path = service::item_path("/", change.deployed.size());
    change.deployed.push_back({read_job(item, path, found), path});
  }
  return change;
}

/// Checked first, because a job that is read takes far more memory than its
/// text.
bool require_few(job_call& call, const json_array& items) {
  // A site may replace every job by another.
  auto limit = 2 * call.view.limits.jobs;
  return call.found.require(items.size() <= limit, "/",
                            "may have " + std::to_string(limit) + " items");
}

} // namespace

http_response put_jobs(job_call& call) {
  if (!require_few(call, call.body.items()))
    return call.invalid();
  auto change = read_definitions(call.body, call.found);
  call.body = {};
  if (auto denied = check_project_change(call, change))
    return access_response(denied);
  auto outcomes = call.commands.deploy(change, call.found);
  if (!outcomes)
    return call.refusal(outcomes.error());
  json_array plans;
  for (size_t i = 0; i < outcomes->size(); ++i) {
    const auto& done = (*outcomes)[i];
    plans.push_back(plan_view(change.deployed[i].job, done.times, call.view.now,
                              default_next_times)
                      .set("action", action_name(done.what)));
  }
  json_object answer;
  answer.emplace_back("jobs", std::move(plans));
  if (call.flag("dryRun")) {
    answer.emplace_back("samples", describe_samples(call.view, change));
    return describe_change(call.view, change, *outcomes).finish(answer);
  }
  auto response = json_response(std::move(answer));
  // The audit log takes its target from this header.
  if (change.deployed.size() == 1)
    response.headers.emplace_back("Location",
                                  "/agora/jobs" + change.deployed[0].job.id());
  return response;
}

http_response patch_job(job_call& call) {
  require_keys(call, {"suspended"});
  auto suspended = service::flag_in(call.body["suspended"]);
  call.found.require(suspended.has_value(), "/suspended",
                     "must be true or false");
  if (!suspended || !call.found.errors.empty())
    return call.invalid();
  if (auto failed = call.commands.set_suspended(job_id_in(call), *suspended))
    return call.refusal(failed);
  const auto& job = call.view.jobs.all().at(job_id_in(call));
  return json_response(
    job_view(call, job, default_next_times).set("suspended", *suspended));
}

http_response delete_job(job_call& call) {
  job_change change{.removed = {job_id_in(call)}, .force = call.flag("force")};
  auto done = call.commands.deploy(change, call.found);
  return done ? json_response(json_object{{"id", job_id_in(call)}})
              : call.refusal(done.error());
}

http_response post_link(job_call& call) {
  service::LinkRequest request;
  if (call.request.peer != kit::owner_peer
      || !request.ParseFromString(call.request.body))
    return message_response(400, "This route is for the service scheduler");
  return {200, {}, call.commands.link(std::move(request)).SerializeAsString()};
}

http_response post_site(job_call& call) {
  const auto& objects = call.body["objects"];
  if (!call.found.require(objects.is<json_array>(), "/objects",
                          "must be an array")
      || !require_few(call, objects.items()))
    return call.invalid();
  auto is_own = call.body["tenant"].text() == call.view.scope.path;
  if (auto project = project_of(call); project && !is_own)
    return access_response(outside_of(project));
  if (call.flag("dryRun"))
    return is_own ? plan_site(call, call.view, call.commands)
                  : plan_new_tenant(call);
  // Another tenant's scheduler may have taken over the address.
  if (!is_own)
    return message_response(409, "this is the scheduler of another tenant");
  auto change = read_site(call, call.view);
  if (auto denied = check_project_change(call, change))
    return access_response(denied);

  auto done = call.commands.deploy(change, call.found);
  // The dry run has shown them.
  call.found.warnings.clear();
  return done ? json_response(json_object{}) : call.refusal(done.error());
}

} // namespace agora::jobs::native
