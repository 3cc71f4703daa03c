// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/project_keys.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/launch/task_info.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/resources/named_volumes.hpp"

namespace agora::service {

namespace {

std::string reach_of_networks(const App& app) {
  if (has_named_network(app))
    for (const auto& network : app.networks()) {
      if (!is_on_cluster_network(app) || network.name() != app.network())
        return "the network " + network.name();
      // They say whose name and policy the task has.
      if (!network.labels().empty())
        return "labels of a network";
    }
  // Names and addresses of VIPs are not within a group.
  for (const auto& port : app.port_definitions())
    for (const auto& label : port.labels())
      if (ascii_lower(label.first).starts_with("vip"))
        return "a VIP";
  return {};
}

std::string reach_of_names(const project_scope& project, const App& app) {
  for (const auto& name : shared_volumes_of(app))
    if (!project.contains(name))
      return "the volume " + name;
  for (const auto& entry : app.http().paths())
    if (const auto& rule = entry.second;
        rule.has_users() && !project.may_use_secret(rule.users().secret()))
      return "the secret " + rule.users().secret();
  if (auto reach = reach_of_ids(project, app.dependencies()); !reach.empty())
    return reach;
  std::vector<std::string> ids{app.after_jobs().begin(),
                               app.after_jobs().end()};
  ids.insert(ids.end(), app.docker_rules().after_start().begin(),
             app.docker_rules().after_start().end());
  for (const auto& entry : app.addresses())
    ids.push_back(entry.second.app());
  if (app.canary().has_check())
    ids.push_back(app.canary().check());
  for (const auto& id : ids)
    if (!project.contains(id))
      return "a dependency on " + id;
  return {};
}

} // namespace

std::string reach_of_process(const project_scope& project, const App& app,
                             bool in_pod) {
  for (const auto& [name, secret] : app.secrets()) {
    if (!project.may_use_secret(secret.source()))
      return "the secret " + secret.source();
    // In the app's backup jobs, this name stands for the repository's password.
    if (name.starts_with(backup_jobs::secret_prefix))
      return "the secret " + name;
  }
  if (!app.executor().empty())
    return "an executor";
  return reach_of(project, task_info(app, {}), in_pod);
}

std::string reach_of_keys(const project_scope& project, const App& app) {
  if (app.has_failover() || app.has_tenant())
    return "a framework or a tenant";
  // A tenant's scheduler puts its own role in the place of these two.
  if (app.role() != "*" && app.role() != default_volume_role
      && !project.has_role(app.role()))
    return "the role " + app.role();
  // It would preempt the tasks of the role's other projects.
  if (app.priority() > 0)
    return "a priority above 0";
  auto reach = reach_of_networks(app);
  return reach.empty() ? reach_of_names(project, app) : reach;
}

} // namespace agora::service
