// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/change_commands.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/contract/markers.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/sharing/nesting_commands.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"
#include "tools/agora/output/framework_views.hpp"

namespace agora {

namespace {

// Asks for a change, and says what was done unless a program reads along.
tool_exit change(const tool_settings& settings, cluster_client& cluster,
                 session::ToolRequest request, const std::string& done) {
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return report(answer.error());
  return settings.json() ? print_json(answer->done())
                         : print_text(printable(done) + "\n");
}

/// The job framework that has no scheduler once `owner` has ended, or null.
/// To the master the two are unrelated, unless `owner` is managed.
const session::FrameworkSummary* job_framework_beside(const session::FrameworkSummary& owner, const session::FrameworkList& all) {
  if (!owner.key().starts_with(service_key_prefix) || owner.state() == "ended")
    return nullptr;
  auto found = std::ranges::find(
    all.frameworks(),
    job_framework_key(owner.key().substr(service_key_prefix.size())),
    &session::FrameworkSummary::key);
  return found != all.frameworks().end() ? &*found : nullptr;
}

} // namespace

tool_exit kill_task(const tool_settings& settings, const std::string& id) {
  cluster_client cluster{settings.masters, settings.timeout};
  auto task = find_one_task(cluster, settings.tenant, id, among_several::refuse);
  if (!task)
    return report(task.error());
  session::ToolRequest request;
  *request.mutable_kill_task()->mutable_framework_id() = task->framework_id();
  *request.mutable_kill_task()->mutable_task_id() = task->task_id();
  return change(settings, cluster, std::move(request),
                "task " + task->task_id().value() + " is being killed");
}

tool_exit teardown_framework(const tool_settings& settings,
                             const std::string& framework, bool recursive) {
  cluster_client cluster{settings.masters, settings.timeout};
  auto found = find_framework(cluster, framework, settings.tenant);
  auto all = found ? living_frameworks(cluster) : found.error();
  if (!all)
    return report(all.error());
  auto subtree = subtree_of(*all, found->info().id().value());
  const auto* companion = job_framework_beside(*found, *all);
  if (companion != nullptr)
    *subtree.add_frameworks() = *companion;
  if (subtree.frameworks_size() > 1
      || (subtree.frameworks_size() == 1 && is_tenant(*found)))
    if (auto refused = announce_removal(settings, subtree, recursive))
      return report(refused);
  print_notice(settings, framework_data_notice(settings, subtree));
  if (auto refused = check_confirmed(
        settings, "End framework " + found->info().name()
                    + " with its tasks and its stored state, for good?"))
    return report(refused);
  session::ToolRequest request;
  request.mutable_teardown_framework()->set_recursive(recursive);
  // It goes first, so that an interrupted command leaves no jobs unscheduled.
  if (companion != nullptr) {
    *request.mutable_teardown_framework()->mutable_framework_id() = companion->info().id();
    if (auto answer = cluster.ask(request); !answer)
      return report(answer.error());
    // At once, because ending the other one may still fail.
    if (!settings.json())
      print_text("framework " + companion->info().id().value() + " ("
                 + printable(companion->info().name()) + ") is ended\n");
  }
  *request.mutable_teardown_framework()->mutable_framework_id()
    = found->info().id();
  return change(settings, cluster, std::move(request),
                "framework " + found->info().id().value() + " ("
                  + found->info().name() + ") is ended, with "
                  + std::to_string(found->tasks()) + " tasks");
}

tool_exit mark_agent_gone(const tool_settings& settings,
                          const std::string& agent, bool force, bool dry_run) {
  cluster_client cluster{settings.masters, settings.timeout};
  auto found = find_agent(cluster, agent);
  if (!found)
    return report(found.error());
  auto& id = found->info().id();
  auto tasks = std::to_string(found->tasks());
  print_notice(settings, agent_data_notice(settings, id), dry_run);
  if (dry_run)
    return settings.json()
             ? print_json(*found)
             : print_text("agent " + id.value() + " would be marked gone, with "
                          + tasks + " tasks\n");
  if (auto refused = check_confirmed(
        settings, "Write off the agent on " + found->info().hostname()
                    + " with its tasks and volumes, for good?"))
    return report(refused);
  session::ToolRequest request;
  *request.mutable_mark_agent_gone()->mutable_agent_id() = id;
  request.mutable_mark_agent_gone()->set_force(force);
  return change(settings, cluster, std::move(request),
                "agent " + id.value() + " on " + found->info().hostname()
                  + " is marked gone, with " + tasks + " tasks");
}

tool_exit confirm_restore(const tool_settings& settings) {
  cluster_client cluster{settings.masters, settings.timeout};
  session::ToolRequest request;
  request.mutable_confirm_restore();
  return change(settings, cluster, std::move(request),
                "no app waits for agents that the backup lacks");
}

tool_exit resolve_orphan(const tool_settings& settings, const std::string& id,
                         session::ResolveOrphan::Decision decision) {
  cluster_client cluster{settings.masters, settings.timeout};
  auto orphan = find_orphan(cluster, id);
  if (!orphan)
    return report(orphan.error());
  session::ToolRequest request;
  auto& resolve = *request.mutable_resolve_orphan();
  *resolve.mutable_agent_id() = orphan->agent_id();
  *resolve.mutable_framework_id() = orphan->framework_id();
  *resolve.mutable_task_id() = orphan->task_id();
  resolve.set_decision(decision);
  return change(settings, cluster, std::move(request),
                "task " + orphan->task_id().value()
                  + (decision == session::ResolveOrphan::ADOPT
                       ? " is adopted"
                       : " is being killed"));
}

} // namespace agora
