// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/base/words.hpp"

#include <array>

namespace agora::compose::translator {

namespace {

struct verdict {
  /// Paths within a service, or after `/` within the project. `*` is any name,
  /// `a.b,c` is a.b and a.c, and `=` limits a key to values, between `|`. A
  /// verdict covers the keys below its own, unless they have one too.
  const char* keys;
  /// Null for keys that are honoured.
  const char* reason = nullptr;
  const char* alternative = nullptr;
  bool needs_decision = false;
  severity rank = severity::behaviour;
};

constexpr auto harmless = severity::harmless;

// clang-format off
constexpr auto verdicts = std::to_array<verdict>({
  // The reader has resolved these.
  {"/name /version /include env_file extends label_file profiles"},
  // These are translated. The code that does so reports the values it cannot.
  {"annotations cap_drop command container_name cpu_period cpu_quota cpus "
   "entrypoint environment expose extra_hosts group_add hostname image ipc "
   "labels links mem_limit mem_reservation pids_limit platform read_only "
   "restart scale security_opt shm_size stop_grace_period stop_signal sysctls "
   "tmpfs tty ulimits user volumes_from working_dir x-agora gpus devices "
   "build.context,dockerfile,dockerfile_inline,args,target,labels,no_cache,pull "
   "build.additional_contexts build.secrets.source,target "
   "build.network=host|none|default /networks.*.internal "
   "configs.source,target secrets.source,target "
   "depends_on.*.condition,required=true pre_start.command,image,per_replica "
   "deploy.replicas,labels,mode=replicated|global|replicated-job "
   "deploy.resources.limits deploy.resources.reservations.cpus,memory,devices "
   "deploy.placement.constraints,max_replicas_per_node "
   "deploy.restart_policy.condition,delay,max_attempts "
   "deploy.update_config.order logging.options.max-size,max-file "
   "healthcheck.test,disable,retries,interval,timeout,start_period "
   "network_mode=none|bridge|default networks.*.aliases "
   "ports.mode,host_ip,target,published,protocol,app_protocol "
   "pull_policy=always|missing|if_not_present|build "
   "volumes.source,target,read_only,tmpfs,x-agora,type=bind|volume|tmpfs "
   "volumes.bind.create_host_path /volumes.*.name,external,driver,x-agora "
   "/secrets.*.name,external,file,environment,content "
   "/configs.*.name,file,environment,content"},
  // These hold anyway, or only describe something.
  {"attach init ports.name logging.driver=json-file|local runtime=runc "
   "deploy.endpoint_mode=vip volumes.consistency volumes.bind.selinux "
   "volumes.volume.labels /volumes.*.labels /secrets.*.labels "
   "/networks.*.name,labels,attachable,driver=bridge|overlay,enable_ipv4=true "
   "/networks.*.enable_ipv6=false /configs.*.labels"},

  {"cap_add devices.source ipc=host pid privileged",
   "privileges need the agents' and the task policy's consent",
   "`agora explain` names the setting", false, harmless},
  {"/networks.*.external", "its services admit the whole tenant",
   "declare it external in each project, and connect to SERVICE.PROJECT"},
  {"/networks.*.ipam,driver_opts,enable_ipv4,enable_ipv6 mac_address domainname "
   "networks.*.interface_name,mac_address,driver_opts,priority,gw_priority "
   "deploy.endpoint_mode",
   "has no effect on the cluster network", "connect by the services' names", false, harmless},
  {"network_mode=host", "it cannot reach services on the cluster network",
   "publish their ports"},
  {"dns dns_opt dns_search", "the agent's resolver answers instead",
   "set up the machines' resolvers, or use extra_hosts"},
  {"depends_on.*.restart", "a change of a dependency restarts nothing else",
   "use `agora app restart`", false, harmless},
  {"depends_on.*.required", "an active dependency is always awaited",
   "remove it to start without it", false, harmless},
  {"healthcheck.start_interval", "a check has one interval", "lower interval", false, harmless},
  {"blkio_config cgroup cgroup_parent cpu_count cpu_percent cpu_rt_period "
   "cpu_rt_runtime cpu_shares cpuset device_cgroup_rules mem_swappiness "
   "memswap_limit oom_kill_disable oom_score_adj storage_opt",
   "has no effect, since the agent sets up cgroups", "use deploy.resources", false, harmless},
  {"userns_mode uts isolation volumes.bind.propagation,recursive",
   "has no effect, since the agent sets up namespaces", "see the task policy"},
  {"devices.permissions=r gpus.options "
   "deploy.resources.reservations.devices.options",
   "a device is passed as it is", "set it up on the agent"},
  {"logging", "output goes to the sandbox", "read it with `agora logs`", false, harmless},
  {"stdin_open", "a service has no input", "use `agora exec -it`", false, harmless},
  {"develop", "no file is watched", "run `agora up` after an edit", false, harmless},
  {"pull_policy pull_refresh_after", "each agent pulls an image that it lacks",
   "push it to a registry, and use a new tag or pull_policy: always", false, harmless},
  {"deploy.update_config,rollback_config deploy.restart_policy.window",
   "has no effect on a deployment", "use upgradeStrategy or canary in x-agora", false, harmless},
  {"deploy.placement.preferences", "agents are not ranked",
   "use GROUP_BY in x-agora.constraints", false, harmless},
  {"secrets.uid,gid,mode configs.uid,gid,mode",
   "every user in the container can read the file", "copy it at the start"},
  {"volumes.volume.nocopy", "an empty volume gets the image's files",
   "mount it where the image has none"},
  {"build", "the build does not use it", "push your own build, and set image"},

  {"/networks.*.driver networks.*.ipv4_address,ipv6_address,link_local_ips",
   "the cluster network assigns addresses", "remove it, and use names", true},
  {"network_mode", "services cannot share a network namespace",
   "connect by name, or write a pod", true},
  {"external_links", "there are no other containers to link",
   "use an external network", true},
  {"/volumes.*.driver_opts", "only a CSI driver takes options",
   "give them to `agora volume create --driver`, or use x-agora.hostPath", true},
  {"volumes.type,image volumes.volume.subpath",
   "only binds, tmpfs and whole volumes are mounted", "use one of those", true},
  {"/secrets.*.driver,driver_opts,template_driver "
   "/configs.*.external,template_driver",
   "this needs Swarm", "give the content in a file", true},
  {"pre_start.user,privileged,working_dir,environment",
   "a step has its service's settings",
   "make it a service, and await service_completed_successfully", true},
  {"post_start pre_stop", "no hook runs beside the command",
   "use pre_start, or the entrypoint", true},
  {"deploy.mode deploy.resources.reservations.generic_resources",
   "the scheduler has no such placement", "use x-agora.constraints", true},
  {"/models models provider runtime credential_spec use_api_socket",
   "this needs Docker's daemon", "remove it; for a GPU, use gpus", true},
});
// clang-format on

using verdict_index = std::map<std::string, const verdict*>;

/// By whole paths, such as .services.*.ports.mode.
const verdict_index& indexed_verdicts() {
  static const auto index = [] {
    verdict_index all;
    for (const auto& row : verdicts)
      for (const auto& word : split_words(row.keys)) {
        auto keys
          = word[0] == '/' ? "." + word.substr(1) : ".services.*." + word;
        auto cut = keys.rfind('.') + 1;
        for (const auto& last : split_words(keys.substr(cut), ",")) {
          auto parts = split_words(keys.substr(0, cut) + last, "=|");
          if (parts.size() == 1)
            all[parts[0]] = &row;
          for (size_t i = 1; i < parts.size(); ++i)
            all[parts[0] + "=" + parts[i]] = &row;
        }
      }
    return all;
  }();
  return index;
}

bool has_verdicts_below(const std::string& key) {
  auto next = indexed_verdicts().lower_bound(key + ".");
  return next != indexed_verdicts().end() && next->first.starts_with(key + ".");
}

/// @param found The verdict of the nearest key above.
void report_below(project_draft& project, const json_value& value,
                  const std::string& key, const model_path& path,
                  const verdict* found) {
  if (project.options.docker_rules && key == ".services.*.volumes.volume")
    return;
  for (const auto& entry : {key, key + "=" + scalar_text(value)})
    if (indexed_verdicts().contains(entry))
      found = indexed_verdicts().at(entry);
  if (!has_verdicts_below(key)) {
    if (found->reason != nullptr && !value.is_null() && to_json(value) != "{}")
      project.report(path, found->reason, found->alternative,
                     found->needs_decision, found->rank);
    return;
  }
  auto visit = [&](const std::string& name, const json_value& part,
                   const std::string& step) {
    auto inner = path;
    inner.push_back(name);
    report_below(project, part, key + step, inner, found);
  };
  for (size_t i = 0; i < value.items().size(); ++i)
    visit(std::to_string(i), value.items()[i], "");
  for (const auto& [name, member] : value.members())
    visit(name, member, has_verdicts_below(key + ".*") ? ".*" : "." + name);
}

} // namespace

void report_other_keys(project_draft& project) {
  static constexpr verdict misplaced{"", "has no meaning here",
                                     "move it to a service or a volume", true};
  report_below(project, project.source.project, "", {}, &misplaced);
}

bool has_verdict(std::string key) {
  while (!key.empty() && !indexed_verdicts().contains(key))
    key.resize(key.rfind('.'));
  return !key.empty();
}

} // namespace agora::compose::translator
