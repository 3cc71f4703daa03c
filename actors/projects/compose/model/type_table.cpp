// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/type_table.hpp"

#include "actors/projects/compose/model/scalars.hpp"
#include "actors/projects/compose/model/short_syntax.hpp"
#include "actors/projects/compose/model/typed_walks.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::compose::reader {

namespace {

std::string by_text(const node& item) {
  return item.text;
}

std::string by_name(const node& item) {
  return cut(item.text, "=").first;
}

std::string by_path(const node& item) {
  return item["path"].text;
}

std::string by_target(const node& item) {
  return item.has("target") ? item["target"].text : "/" + item["source"].text;
}

std::string by_binding(const node& item) {
  return join_words({item.has("host_ip") ? item["host_ip"].text : "0.0.0.0",
                     item["published"].text, item["target"].text,
                     item.has("protocol") ? item["protocol"].text : "tcp"});
}

bool always(const node&, const node&) {
  return true;
}

bool if_driver_differs(const node& earlier, const node& later) {
  return earlier.has("driver") && later.has("driver")
         && earlier["driver"].text != later["driver"].text;
}

void sort_items(node& list) {
  std::ranges::sort(list.items, {}, &node::text);
}

void to_ulimit(node& value) {
  complete(value, value.kind == node::map ? "bounds" : "int");
}

void to_device_request(node& value) {
  if (!value.has("device_ids"))
    value.ensure("count", node::number, "-1");
  else if (value.has("count"))
    throw refusal{value.at, "give either count or device_ids"};
}

void to_test(node& test) {
  if (test.items.empty())
    return;
  const auto& how = test.items[0];
  expect(how.text == "CMD" || how.text == "CMD-SHELL" || how.text == "NONE",
         how, "CMD, CMD-SHELL or NONE first");
}

void to_environment(node& pairs) {
  for (const auto& [name, value] : pairs.members)
    if (name.ends_with(' '))
      throw refusal{value.at, "remove the space after " + quoted_excerpt(name)};
}

constexpr auto service_layout = R"(
  annotations:labels attach:bool* blkio_config:any build:build cap_add:[word]
  cap_drop:[word] cgroup:host|private cgroup_parent command:command*=~
  configs:[file_use] container_name* cpu_count:count cpu_percent:count
  cpu_period:int cpu_quota:int cpu_rt_period:int cpu_rt_runtime:int
  cpu_shares:int cpus:decimal cpuset credential_spec:any
  depends_on:dependencies deploy:deploy develop:any
  device_cgroup_rules:[word] devices:[device] dns:words dns_opt:[word]
  dns_search:words domainname entrypoint:command*=~ env_file:env_files
  environment:environment expose:[id] extends:extends external_links:[word]
  extra_hosts:hosts gpus:gpus group_add:[id] healthcheck:healthcheck hostname
  image init:bool* ipc isolation label_file:paths labels:labels links:[word]
  logging:logging mac_address mem_limit:size mem_reservation:size
  mem_swappiness:size memswap_limit:size models:model_uses network_mode*
  networks:attachments oom_kill_disable:bool oom_score_adj:int pid
  pids_limit:int platform ports:ports post_start:[any] pre_start:[step]
  pre_stop:[any] privileged:bool profiles:[word] provider:any
  pull_policy:pull_policy pull_refresh_after read_only:bool restart runtime
  scale:count* secrets:[secret_use] security_opt:[word] shm_size:size
  stdin_open:bool stop_grace_period:duration* stop_signal storage_opt:{value}
  sysctls:labels tmpfs:tmpfs_list tty:bool ulimits:{ulimit} use_api_socket:bool
  user userns_mode uts volumes:[mount] volumes_from:[word] working_dir)";

constexpr auto build_layout = R"(
  additional_contexts:contexts args:environment cache_from:[text]
  cache_to:[text] context:context dockerfile dockerfile_inline
  entitlements:[text] extra_hosts:hosts isolation labels:labels network
  no_cache:bool no_cache_filter:words platforms:[text] privileged:bool
  provenance:value pull:bool sbom:value secrets:[file_use] shm_size:size
  ssh:any tags:[word] target ulimits:{ulimit})";

} // namespace

std::map<std::string, type_row> type_table() {
  const std::string resource = "name external:bool labels:labels ";
  const std::string driver = "driver driver_opts:{value} ";
  const std::string content = "file:path environment template_driver ";
  const std::string file_use = "source! target uid gid mode:any";
  const std::string request
    = "count:device_count* device_ids:[word] driver options:labels ";
  // clang-format off
  return {
    // Kept as written: x-agora, and what the translator only reports.
    {"any", {.takes_null = true}},
    {"text", {.convert = to_text}},
    {"word", {.convert = to_text, .identity = by_text}},
    {"id", {.convert = to_any_text, .identity = by_text}},
    {"value", {.expand = expand_value, .convert = to_any_text}},
    {"variable", {.expand = expand_value, .convert = to_any_text,
                  .replaces = always, .takes_null = true}},
    {"label", {.expand = expand_value, .convert = to_any_text,
               .replaces = always}},
    {"bool", {.convert = to_boolean, .empty = "false"}},
    {"opt_out", {.convert = to_boolean, .empty = "true"}},
    {"int", {.convert = to_integer, .empty = "0"}},
    {"count", {.convert = to_count, .empty = "0"}},
    {"device_count", {.convert = to_device_count}},
    {"decimal", {.convert = to_decimal, .empty = "0"}},
    {"size", {.convert = to_size, .empty = "0"}},
    {"duration", {.convert = to_duration, .empty = "0s"}},
    {"address", {.convert = to_address}},
    {"pull_policy", {.convert = to_pull_policy}},
    {"path", {.expand = expand_path, .convert = to_text}},
    {"paths", {.layout = "[path]", .expand = expand_list}},
    {"words", {.layout = "[word]", .expand = expand_list}},
    {"labels", {.layout = "{label}", .expand = expand_pairs}},

    {"project", {"version name include:[include] services:{service}*={} "
                 "networks:{network} volumes:{volume} secrets:{secret} "
                 "configs:{config} models:{model}"}},
    {"include", {"path:paths! env_file:paths project_directory:path", "path"}},
    {"extends", {"service! file:path", "service"}},
    {"network", {.layout = resource + driver + "ipam:ipam={} internal:bool "
                   "attachable:bool enable_ipv4:bool* enable_ipv6:bool*",
                 .expand = expand_resource}},
    {"ipam", {"driver config:any options:{text}"}},
    {"volume", {.layout = resource + driver, .expand = expand_resource}},
    {"secret", {.layout = resource + content + driver,
                .expand = expand_resource}},
    {"config", {.layout = resource + content + "content*",
                .expand = expand_resource}},
    {"model", {"name model! context_size:int runtime_flags:[text]"}},

    {"service", {service_layout}},
    {"build", {build_layout, "context"}},
    {"context", {.expand = expand_context, .convert = to_text}},
    {"contexts", {.layout = "{context}", .expand = expand_pairs}},
    {"command", {.layout = "[text]", .expand = expand_command,
                 .replaces = always, .takes_null = true}},
    {"environment", {.layout = "{variable}", .expand = expand_pairs,
                     .convert = to_environment}},
    {"env_files", {.layout = "[env_file]", .expand = expand_list}},
    {"env_file", {.layout = "path:path! format:raw|dotenv required:bool=true",
                  .short_key = "path", .identity = by_path}},
    {"dependencies", {.layout = "{dependency}", .expand = expand_dependencies}},
    {"dependency", {"restart:bool required:bool*=true condition:service_started"
                    "|service_healthy|service_completed_successfully!"}},
    {"healthcheck", {"test:test disable:bool retries:count* interval:duration* "
                     "timeout:duration* start_period:duration* "
                     "start_interval:duration*"}},
    {"test", {.layout = "[text]", .expand = expand_test, .convert = to_test,
              .replaces = always}},
    {"step", {"command:command*=~ image per_replica:bool user privileged:bool "
              "working_dir environment:environment"}},
    {"logging", {.layout = "driver options:{value}",
                 .replaces = if_driver_differs}},
    {"ulimit", {.convert = to_ulimit}},
    {"bounds", {"soft:int! hard:int!"}},
    {"model_uses", {.layout = "{any}", .expand = expand_pairs}},

    {"ports", {.layout = "[port]", .expand = expand_ports}},
    {"port", {.layout = "name mode=ingress host_ip:address target:count! "
                "published:value protocol=tcp app_protocol",
              .identity = by_binding}},
    {"attachments", {.layout = "{attachment}", .expand = expand_pairs}},
    {"attachment", {.layout = "aliases:[word] interface_name ipv4_address "
                      "ipv6_address link_local_ips:[word] mac_address "
                      "driver_opts:{value} priority:int gw_priority:int",
                    .takes_null = true}},
    {"hosts", {.layout = "[text]", .expand = expand_hosts,
               .convert = sort_items}},

    {"mount", {.layout = "type:bind|volume|tmpfs|cluster|npipe|image! source "
                 "target! read_only:bool consistency bind:bind_options "
                 "volume:volume_options tmpfs:tmpfs_options "
                 "image:any",
               .expand = expand_mount, .identity = by_target}},
    {"bind_options", {"propagation create_host_path:opt_out selinux:z|Z "
                      "recursive:enabled|disabled|writable|readonly"}},
    {"volume_options", {"labels:labels nocopy:bool subpath"}},
    {"tmpfs_options", {"size:size mode:count"}},
    {"tmpfs_list", {.layout = "[tmpfs]", .expand = expand_list}},
    {"tmpfs", {.convert = to_text, .identity = by_name}},
    {"file_use", {.layout = file_use, .short_key = "source",
                  .identity = by_target}},
    {"secret_use", {.layout = file_use, .short_key = "source",
                    .expand = expand_secret_use, .identity = by_target}},
    {"device", {.layout = "source! target! permissions",
                .expand = expand_device, .identity = by_target}},

    {"deploy", {.layout = "mode endpoint_mode replicas:count* labels:labels "
                  "update_config:update rollback_config:update "
                  "resources:resources={} restart_policy:restart_policy "
                  "placement:placement={}",
                .takes_null = true}},
    {"update", {"parallelism:count* delay:duration failure_action "
                "monitor:duration max_failure_ratio:decimal "
                "order:start-first|stop-first"}},
    {"restart_policy", {"condition delay:duration* max_attempts:count* "
                        "window:duration*"}},
    {"placement", {"constraints:[text] preferences:[any] "
                   "max_replicas_per_node:count"}},
    {"resources", {"limits:limits reservations:reservations"}},
    {"limits", {"cpus:decimal memory:size pids:int"}},
    {"reservations", {"cpus:decimal memory:size devices:[device_request] "
                      "generic_resources:[any]"}},
    {"device_request", {.layout = request + "capabilities:[word]!",
                        .convert = to_device_request}},
    {"gpus", {.layout = "[gpu]", .expand = expand_list}},
    {"gpu", {.layout = request + "capabilities:[word]", .short_key = "count",
             .convert = to_device_request}},
  };
  // clang-format on
}

} // namespace agora::compose::reader
