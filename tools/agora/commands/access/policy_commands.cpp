// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "runtime/validation/policy_fields.hpp"
#include "tools/agora/commands/access/access_commands.hpp"

#include <algorithm>
#include <set>

namespace agora {

namespace {

std::vector<std::string> comma_words(const std::vector<std::string>& values) {
  return split_words(join_words(values, ","), ",");
}

std::string policy_field_of(std::string flag) {
  std::ranges::replace(flag, '-', '_');
  return flag;
}

result<session::ChangePolicy> policy_change_of(const access_settings& with) {
  session::ChangePolicy change;
  auto& policy = *change.mutable_policy();
  policy.set_role(with.name);
  std::set<std::string> fields;
  auto take = [&](const char* name, const auto& values, auto* list) {
    if (!values.empty())
      fields.insert(name);
    for (auto& word : comma_words(values))
      list->Add(std::move(word));
  };
  take("users", with.users, policy.mutable_users());
  take("host_paths", with.host_paths, policy.mutable_host_paths());
  take("capabilities", with.capabilities, policy.mutable_capabilities());
  if (!policy.users().empty())
    policy.set_privileged(with.privileged);
  else if (!fields.empty() || with.privileged)
    return fail(errc::invalid_config,
                "policy set: name at least one user with --users");
  take("hosts", with.hosts, policy.mutable_hosts());
  take("certificates", with.certificates, policy.mutable_certificates());
  take("networks", with.networks, policy.mutable_networks());
  take("notify_hosts", with.notify_hosts, policy.mutable_notify_hosts());
  take("volume_drivers", with.volume_drivers, policy.mutable_volume_drivers());
  if (with.max_priority) {
    policy.set_max_priority(*with.max_priority);
    fields.insert("max_priority");
  }
  for (const auto& [flag, value] : with.switches) {
    if (!value)
      continue;
    const auto* field = session::TaskPolicy::descriptor()->FindFieldByName(
      policy_field_of(flag));
    session::TaskPolicy::GetReflection()->SetBool(&policy, field, *value);
    fields.insert(field->name());
  }
  for (const auto& flag : comma_words(with.reset))
    if (!fields.insert(policy_field_of(flag)).second)
      return fail(errc::invalid_config,
                  "--reset: " + quoted_excerpt(flag) + " is named twice");
  if (fields.empty())
    return fail(errc::invalid_config,
                "policy set: name what to change, such as --users or --hosts");
  if (fields.contains("users"))
    fields.insert(policy_user_fields.begin(), policy_user_fields.end());
  change.mutable_fields()->Add(fields.begin(), fields.end());
  return change;
}

} // namespace

void add_policy_flags(command& set, access_settings& with) {
  set.repeated("--users", with.users, "USER[,USER...]",
               "the first is for tasks that name none");
  set.repeated("--host-paths", with.host_paths, "PATH[:ro][,...]",
               "to mount, and to read files and images from");
  set.repeated("--capabilities", with.capabilities, "NAME[,NAME...]",
               "that containers may add");
  set.flag("--privileged", with.privileged,
           "allow privileged containers, and all capabilities");
  set.repeated("--hosts", with.hosts, "NAME[,*.DOMAIN...]",
               "the host names that belong to the role");
  set.repeated("--certificates", with.certificates, "FILE[,FILE...]",
               "discovery's certificates that belong to the role");
  set.repeated("--networks", with.networks, "NAME[,NAME...]",
               "the named networks that tasks may join, or none");
  set.repeated("--notify-hosts", with.notify_hosts, "NAME[,*.DOMAIN...]",
               "the hosts that the role's notifications may go to");
  set.repeated("--volume-drivers", with.volume_drivers, "NAME[,NAME...]",
               "the drivers of the external volumes that it may use, or none");
  set.option("--max-priority", with.max_priority,
             "the highest priority that the role's work may have");
  auto add = [&](const std::string& name, const char* help) {
    set.flag("--" + name, with.switches[name], help);
  };
  add("bursting", "let a tenant use more memory and disk than its quota; "
                  "=false turns this and the next five off");
  add("host-tmp", "let a tenant share the host's /tmp, and write to the host's "
                  "files as far as its user may");
  add("any-port",
      "let a tenant listen on the agent's ports without requesting them");
  add("any-agent",
      "let a tenant run unconfined on agents that cannot confine it");
  add("agent-registry-login",
      "let a tenant pull with the agent's --registry-auth-file");
  add("user-namespace",
      "run images in a user namespace, as any user, root included");
  set.repeated("--reset", with.reset, "FLAG[,FLAG...]",
               "remove these settings, such as users,bursting");
}

tool_exit set_policy(access_call& call) {
  auto change = policy_change_of(call.with);
  if (!change)
    return report(change.error());
  session::ToolRequest request;
  *request.mutable_change_policy() = std::move(*change);
  return call.change(std::move(request),
                     "the task policy of role " + call.with.name + " is set");
}

tool_exit remove_policy(access_call& call) {
  session::ToolRequest request;
  request.mutable_set_policy()->set_role(call.with.name);
  return call.change(std::move(request), "the task policy of role "
                                           + call.with.name + " is removed");
}

} // namespace agora
