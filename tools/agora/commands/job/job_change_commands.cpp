// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/role_name.hpp"
#include "tools/agora/commands/app/launch_checks.hpp"
#include "tools/agora/commands/job/job_invocation.hpp"
#include "tools/agora/output/work/job_views.hpp"

#include <set>

namespace agora {

namespace {

/// The jobs of a file, without the keys that a site's files add.
struct job_file {
  json_array definitions;
  std::set<std::string> tenants;

  /// Each YAML document may be a list.
  void add(json_value document, const std::string& default_tenant) {
    if (auto* list = document.mutable_items()) {
      for (auto& item : *list)
        add(std::move(item), default_tenant);
      return;
    }
    if (document["kind"].text() == "job")
      document.take("kind");
    tenants.insert(document["tenant"].is<std::string>()
                     ? document.take("tenant").text()
                     : default_tenant);
    definitions.push_back(std::move(document));
  }
};

tool_exit set_suspended(job_invocation& call, bool suspended) {
  call.api.repeat_changes();
  auto answer = call.change("PATCH", "/agora/jobs" + call.app.path(),
                            json_object{{"suspended", suspended}});
  return answer ? call.print_change(*answer, "job " + call.app.id,
                                    suspended ? "suspended" : "resumed")
                : report(answer.error());
}

} // namespace

tool_exit deploy_jobs(job_invocation& call) {
  const auto& name = call.app.file;
  auto documents = read_documents(name);
  if (!documents)
    return report(documents.error());
  job_file file;
  if (!documents->is_null())
    file.add(*documents, call.tool.tenant);
  if (file.tenants.size() != 1)
    return report(
      fail(errc::invalid_argument,
           name
             + (file.tenants.empty()
                  ? " has no jobs"
                  : " has jobs of several tenants; use `agora apply`")));
  auto owner = call.tool;
  owner.tenant = *file.tenants.begin();
  if (!is_within_role(owner.tenant, call.tool.tenant))
    return report(fail(errc::invalid_config,
                       "--tenant: " + name + " is of tenant " + owner.tenant));
  call.api = services_client{owner, call.app.services};
  call.api.repeat_changes();
  auto body = documents->is<json_array>()
                ? json_value(std::move(file.definitions))
                : file.definitions.front();
  auto plan = call.api.ask("PUT", "/agora/jobs?dryRun=true", body);
  if (!plan)
    return report(plan.error());
  warn_of_obstacles(call.api, owner, call.app.services,
                    json_object{{"frameworkId", framework_id_of(call.api)},
                                {"samples", plan->body.take("samples")}});
  return show_answer(owner,
                     call.app.dry_run ? result<json_value>{plan->body}
                                      : call.change("PUT", "/agora/jobs", body),
                     deployed_jobs_view);
}

tool_exit suspend_job(job_invocation& call) {
  return set_suspended(call, true);
}

tool_exit resume_job(job_invocation& call) {
  return set_suspended(call, false);
}

tool_exit remove_job(job_invocation& call) {
  auto name = "job " + call.app.id;
  if (!call.app.dry_run)
    if (auto refused = check_confirmed(
          call.tool, "Remove " + name + " and the records of its runs?"))
      return report(refused);
  auto answer = call.change("DELETE", "/agora/jobs" + call.app.path());
  return answer ? call.print_change(*answer, name, "removed")
                : report(answer.error());
}

} // namespace agora
