// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/project_reach.hpp"

#include "runtime/validation/framework_volume.hpp"

#include <algorithm>

namespace agora {

namespace {

std::string reach_of_secret(const project_scope& project,
                            const v1::Secret& secret) {
  const auto& name = secret.reference().name();
  return project.may_use_secret(name) ? "" : "the secret " + name;
}

std::string reach_of_stored_secret(const project_scope& project,
                                   const std::string& bytes) {
  v1::Secret secret;
  secret.ParseFromString(bytes);
  return reach_of_secret(project, secret);
}

std::string reach_of_mount(const project_scope& project,
                           const volume_option& volume) {
  using enum volume_option::kind;
  if (is_framework_volume(volume))
    return "the sandboxes of other tasks";
  switch (volume.source) {
    case sandbox:
    case group:
    case tmpfs:
      return {};
    case secret:
      return reach_of_stored_secret(project, volume.from);
    case host:
      return "the host path " + volume.from;
    default:
      // Their names have no group.
      return "an external volume";
  }
}

std::string reach_of_command(const project_scope& project,
                             const v1::CommandInfo& command) {
  for (const auto& variable : command.environment().variables())
    if (variable.has_secret())
      if (auto reach = reach_of_secret(project, variable.secret());
          !reach.empty())
        return reach;
  for (const auto& uri : command.uris())
    if (!uri.value().starts_with("http://")
        && !uri.value().starts_with("https://"))
      return "the host path " + uri.value();
  return {};
}

std::string reach_of_privileges(const container_options& options,
                                bool in_group) {
  using limit = v1::RLimitInfo::RLimit;
  auto raises_priority = [](const limit& one) {
    return one.type() == limit::RLMT_NICE || one.type() == limit::RLMT_RTPRIO;
  };
  if (options.privileged || options.unconfined || options.has_unsafe_sysctl
      || std::ranges::any_of(options.rlimits.rlimits(), raises_priority))
    return "privileges";
  if (options.shares_pids || (!in_group && options.shares_ipc.value_or(false)))
    return "the host's pids or IPC";
  auto wanted = options.added | options.effective.value_or(0)
                | options.bounding.value_or(0);
  // Compose files drop all capabilities, and add some of Docker's again.
  if (options.docker_rules)
    wanted &= ~default_capabilities;
  return wanted == 0 ? "" : "the capabilities " + capability_names(wanted);
}

} // namespace

std::string reach_of(const project_scope& project,
                     const v1::CommandInfo& command,
                     const container_options& options, bool in_group) {
  // Only a tenant's tasks are confined. Any other could read and write the
  // sandboxes and volumes of all tasks with its user.
  if (options.image.empty() && project.tenant.empty())
    return "the host's files: outside of a tenant, it needs an image";
  if (options.image.empty()
      && (command.user() == "root" || command.user() == "0"))
    return "the host's user root";
  if (options.image.find(":/") != std::string::npos
      && !options.image.starts_with("docker://"))
    return "the host path of the image " + options.image;
  for (const auto& volume : options.volumes)
    if (auto reach = reach_of_mount(project, volume); !reach.empty())
      return reach;
  auto reach = reach_of_command(project, command);
  if (reach.empty() && !options.pull_secret.empty())
    reach = reach_of_stored_secret(project, options.pull_secret);
  return reach.empty() ? reach_of_privileges(options, in_group) : reach;
}

std::string reach_of(const project_scope& project, const v1::TaskInfo& task,
                     bool in_group) {
  if (task.has_executor())
    return "an executor";
  auto options = read_container(task.container());
  return options ? reach_of(project, task.command(), *options, in_group)
                 : "a container that is not valid";
}

status refuse_reach(const std::string& id, const std::string& reach) {
  return fail(errc::permission_denied,
              "a project's token cannot give " + id + " " + reach);
}

status refuse_foreign(const std::string& id, const std::string& reach) {
  return fail(errc::permission_denied,
              id + " is read-only for a project's token, because it has "
                + reach);
}

} // namespace agora
