// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/isolation_settings.hpp"

#include "actors/agent/firewall/machine_table.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/assigned_ports.hpp"
#include "runtime/contract/balancer_keys.hpp"
#include "runtime/validation/container_options.hpp"

#include <arpa/inet.h>

#include <filesystem>

namespace agora {

namespace fs = std::filesystem;

firewall::rule_settings rule_settings_of(const isolation_settings& settings,
                                         const fs::path& work_dir) {
  auto made = settings.rules;
  std::error_code ignored;
  made.agent = firewall::short_hash(fs::weakly_canonical(work_dir, ignored));
  made.bridge_subnet = settings.cni.bridge_subnet;
  made.ports = settings.ports;
  made.discovery_dir = work_dir.parent_path() / "discovery";
  made.sources_file = work_dir / admitted_sources_file;
  return made;
}

status check_isolation_settings(const isolation_settings& settings) {
  if (!is_token(settings.cgroups_root, "/._-", 200)
      || !is_inside(settings.cgroups_root)
      || fs::path{settings.cgroups_root}.lexically_normal() == ".")
    return fail(errc::invalid_config,
                "cgroups-root: a relative path, such as agora");
  for (const auto& name : settings.allowed_capabilities)
    if (auto one = parse_capability(name); !one)
      return fail(errc::invalid_config,
                  "allowed-capabilities: " + text_of(one.error()));
  for (const auto& path : settings.allowed_host_paths)
    if (!path.starts_with('/')
        || (path.find(':') != std::string::npos && !path.ends_with(":ro")))
      return fail(errc::invalid_config,
                  "allowed-host-paths: " + quoted_excerpt(path)
                    + " must be /PATH or /PATH:ro");
  for (const fs::path path : settings.hidden_paths)
    if (!path.is_absolute() || !path.lexically_normal().has_relative_path())
      return fail(errc::invalid_config,
                  "hidden-paths: " + quoted_excerpt(path.string())
                    + " must be an absolute path below /");
  auto slash = settings.cni.bridge_subnet.find('/');
  auto bits = std::strtol(settings.cni.bridge_subnet.substr(slash + 1).c_str(),
                          nullptr, 10);
  if (in_addr address{};
      slash == std::string::npos || bits < 8 || bits > 30
      || ::inet_pton(AF_INET,
                     settings.cni.bridge_subnet.substr(0, slash).c_str(),
                     &address)
           != 1)
    return fail(errc::invalid_config,
                "bridge-subnet: an IPv4 network, such as 172.27.0.0/20");
  for (const auto& range : settings.rules.admitted)
    if (!is_network_list({range}))
      return fail(errc::invalid_config,
                  "task-ports-from: " + quoted_excerpt(range)
                    + " is no address, or range such as 203.0.113.0/24");
  if (auto mtu = settings.network_mtu; mtu != 0 && (mtu < 700 || mtu > 65'000))
    return fail(errc::invalid_config, "network-mtu: from 700 to 65000");
  if (settings.cni.timeout.count() <= 0)
    return fail(errc::invalid_config, "cni-timeout: must be above 0");
  if (settings.pull_timeout.count() <= 0)
    return fail(errc::invalid_config, "image-pull-timeout: must be above 0");
  return {};
}

} // namespace agora
