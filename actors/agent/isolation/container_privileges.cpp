// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/builder_files.hpp"
#include "actors/agent/isolation/confinement.hpp"
#include "actors/agent/isolation/isolation_planner.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/validation/agent_needs.hpp"
#include "runtime/validation/network_options.hpp"

#include <algorithm>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// Added ones win, so that "drop ALL, add one" works; but "add ALL" does not.
capability_set adjusted(capability_set set, const container_options& options) {
  return options.added == ~capability_set{0}
           ? ~options.dropped
           : (set & ~options.dropped) | options.added;
}

/// Those that it gets without anyone's consent, besides the default ones.
capability_set idle_capabilities(const container_config& config) {
  return config.options.docker_rules && root_id_of(config) != 0
           ? mapped_capabilities
           : 0;
}

/// Whether becoming root gives it nothing that its task could not ask for.
bool may_become_root(const container_config& config) {
  return root_id_of(config) != 0 || !config.confinement.has_role()
         || (config.user == "root" && config.options.user.empty());
}

status check_sysctls(const container_config& config, bool allows_unsafe) {
  for (const auto& [name, value] : config.options.sysctls)
    if (name.starts_with("net.") ? config.options.network == network_mode::host
                                 : shares_host_ipc(config))
      return fail(errc::invalid_argument,
                  "the sysctl " + name + " would change the host");
  if (config.options.has_unsafe_sysctl && !allows_unsafe)
    return fail(errc::permission_denied,
                "its sysctls need the agent's --allow-privileged");
  return {};
}

} // namespace

capability_set bounding_set(const container_options& options) {
  return adjusted(options.bounding.value_or(default_capabilities), options);
}

bool shares_host_ipc(const container_config& config) {
  return (!config.in_task_group || config.group_has_host_ipc)
         && config.options.shares_ipc.value_or(config.in_task_group);
}

isolation_planner::isolation_planner(isolation_settings settings,
                                     host_facts facts)
  : settings_(std::move(settings)),
    facts_(std::move(facts)),
    allowed_(settings_.allow_privileged ? ~capability_set{0}
                                        : default_capabilities) {
  for (const auto& name : settings_.allowed_capabilities)
    if (auto one = parse_capability(name))
      allowed_ |= *one;
}

status isolation_planner::require(const std::string& feature) const {
  auto missing = facts_.support.missing().find(feature);
  auto is_missing = missing != facts_.support.missing().end();
  // The cluster network comes and goes, so it refuses a task when that joins.
  if (!is_missing
      && (!feature.starts_with(network_feature_prefix)
          || feature == network_feature(network::cluster_network_name)
          || std::ranges::count(facts_.support.features(), feature) > 0))
    return {};
  return fail(errc::permission_denied,
              "this agent has no " + feature + ": "
                + (is_missing ? missing->second : unknown_network_reason)
                + way_around(feature));
}

fs::path isolation_planner::allowed_base(const volume_option& volume) const {
  fs::path widest;
  for (const auto& allowed : settings_.allowed_host_paths) {
    const fs::path base = allowed.substr(0, allowed.find(':'));
    if ((volume.read_only || !allowed.ends_with(":ro"))
        && path_within(volume.from, base)
        && (widest.empty() || path_within(widest, base)))
      widest = base;
  }
  return widest;
}

status
isolation_planner::check_privileges(const container_config& config) const {
  const auto& options = config.options;
  if (!settings_.allow_privileged
      && (options.privileged || options.unconfined || options.shares_pids
          || shares_host_ipc(config)))
    return fail(errc::permission_denied,
                "a container that is privileged, has no seccomp filter, or "
                "shares the host's pids or "
                "IPC needs the agent's --allow-privileged");
  if (auto refused
      = bounding_set(options) & ~allowed_ & ~idle_capabilities(config);
      refused != 0)
    return fail(errc::permission_denied,
                "the agent's --allowed-capabilities lack "
                  + capability_names(refused));
  for (const auto& volume : options.volumes) {
    if (volume.source == volume_option::kind::host
        && allowed_base(volume).empty())
      return fail(errc::permission_denied,
                  "the agent's --allowed-host-paths do not allow "
                    + std::string{volume.read_only ? "" : "writing to "}
                    + volume.from);
    if (volume.source == volume_option::kind::group && !config.in_task_group)
      return fail(errc::invalid_argument,
                  "only a task of a group has a PARENT sandbox");
  }
  return check_sysctls(config, settings_.allow_privileged);
}

status
isolation_planner::check_user_namespace(const container_config& config) const {
  const auto& options = config.options;
  if (options.privileged || options.shares_pids || shares_host_ipc(config)
      || (bounding_set(options) & ~default_capabilities
          & ~idle_capabilities(config))
           != 0)
    return fail(
      errc::permission_denied,
      "a container with a user namespace cannot be privileged, share the "
      "host's pids or IPC, or have more than the default capabilities");
  return require("userns");
}

status isolation_planner::check(const container_config& config) const {
  auto err = config.options.image.empty() ? status{} : require("images");
  if (!err && config.options.network == network_mode::bridge)
    err = require("bridge");
  for (const auto& network : config.options.networks)
    err = err ? err : require(network_feature(network.name()));
  if (!err && config.needs_namespaces)
    err = require("namespaces");
  if (!err && is_builder(config) && root_id_of(config) == 0)
    err = fail(errc::permission_denied,
               "a build needs a user namespace: run `agora policy set '"
                 + config.confinement.role() + "' --user-namespace`");
  if (!err && root_id_of(config) != 0)
    err = check_user_namespace(config);
  if (!err)
    err = check_confinement(config, facts_.support);
  return err ? err : check_privileges(config);
}

void isolation_planner::plan_privileges(const container_config& config,
                                        isolation_spec& spec) const {
  const auto& options = config.options;
  spec.root_id = root_id_of(config);
  spec.drops_privileges = !options.privileged;
  spec.bounding_capabilities
    = bounding_set(options) | (idle_capabilities(config) & ~options.dropped);
  // BuildKit mounts its layers. This namespace owns none of the container's
  // others, so the capability reaches only those that BuildKit makes.
  if (is_builder(config) && spec.root_id != 0)
    spec.bounding_capabilities |= *parse_capability("SYS_ADMIN");
  spec.root_capabilities
    = adjusted(options.effective.value_or(spec.bounding_capabilities), options);
  if (options.docker_rules)
    spec.docker.allows_set_id
      = !options.no_new_privileges && may_become_root(config);
  else
    spec.user_capabilities = adjusted(options.effective.value_or(0), options);
  auto has_quota = config.confinement.has_disk_role();
  if (!options.image.empty() && !options.privileged && !options.unconfined)
    spec.seccomp
      = has_quota ? facts_.quota_seccomp_filter : facts_.seccomp_filter;
  if (has_host_view(config) && !options.unconfined)
    spec.seccomp
      = has_quota ? facts_.quota_keyring_filter : facts_.keyring_filter;
  if (!facts_.support.missing().contains("ports"))
    spec.denied_ports = denied_ports(config, settings_.ports);
}

} // namespace agora
