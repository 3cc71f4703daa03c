// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/job/model/job_codec.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/preparation/step_task.hpp"
#include "runtime/contract/owned_objects.hpp"

namespace agora::service {

namespace {

/// An operator's app has its image's clients, and secrets that are not the
/// project's. The job scheduler would refuse a console with those.
void limit_to_project(App& task, const project_scope& project) {
  const auto whole = task;
  auto& secrets = *task.mutable_secrets();
  for (const auto& [key, secret] : whole.secrets())
    if (!project.may_use_secret(secret.source()))
      secrets.erase(key);
  for (const auto& [variable, key] : whole.secret_env())
    if (!secrets.contains(key))
      task.mutable_secret_env()->erase(variable);
  task.mutable_container()->clear_host_volumes();
}

} // namespace

http_response get_console(api_call& call) {
  const auto& table = call.table();
  const auto* service = table.find(call.id());
  if (service == nullptr || service->target() == nullptr)
    return not_found("App", call.id());
  // Until its `before` has succeeded, the new version may not suit the data.
  const auto& spec = is_unprepared(*service->target()) && service->old_spec()
                       ? *service->old_spec()
                       : *service->target();
  if (spec.has_pod() || !has_image(spec.app()))
    return message_response(400, "Only an app with an image has a console");
  jobs::Job job;
  job.set_at_most_once(true);
  *job.mutable_task()
    = task_of_console(table.scope, spec, list_addresses(table, spec.app()));
  if (auto project = project_of(call);
      project && spec.app().labels().contains(owner_label))
    limit_to_project(*job.mutable_task(), project);
  // Its JSON has only those keys of the app that jobs have too.
  auto definition = jobs::write_job(job);
  definition.take("id");
  return json_response(definition);
}

} // namespace agora::service
