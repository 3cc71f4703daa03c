// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/bridge_network.hpp"

#include "runtime/isolation/host_program.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <fstream>
#include <unistd.h>

namespace agora {

namespace {

constexpr std::chrono::seconds plugin_timeout{60};

json_value plugin_config(const char* type, json_object members) {
  return json_value{std::move(members)}
    .set("cniVersion", "0.4.0")
    .set("name", "agora")
    .set("type", type);
}

json_value bridge_config(const bridge_settings& settings) {
  // All agents of a host share the bridge, and so its addresses.
  const json_object addresses{
    {"type", "host-local"},
    {"subnet", settings.subnet},
    {"dataDir", "/run/agora/cni"},
    {"routes", json_array(1, json_object{{"dst", "0.0.0.0/0"}})}};
  return plugin_config("bridge", {{"bridge", "agora0"},
                                  {"isGateway", true},
                                  {"ipMasq", true},
                                  {"hairpinMode", true},
                                  {"ipam", addresses}});
}

json_value
portmap_config(const std::vector<v1::NetworkInfo::PortMapping>& ports) {
  auto mappings = to_json_array(ports, [](const auto& port) {
    return json_object{{"hostPort", port.host_port()},
                       {"containerPort", port.container_port()},
                       {"protocol", port.protocol()}};
  });
  return plugin_config(
    "portmap", {{"runtimeConfig", json_object{{"portMappings", mappings}}}});
}

result<std::string> run_plugin(const bridge_settings& settings,
                               const std::string& command,
                               const std::string& id, const std::string& space,
                               const json_value& config) {
  return run_host_program(
    {{settings.plugins + "/" + config["type"].text()},
     {"CNI_COMMAND=" + command, "CNI_CONTAINERID=" + id, "CNI_NETNS=" + space,
      "CNI_IFNAME=eth0", "CNI_PATH=" + settings.plugins},
     to_json(config),
     std::chrono::steady_clock::now() + plugin_timeout});
}

} // namespace

std::string missing_for_bridge(const bridge_settings& settings) {
  for (const auto* plugin : {"/bridge", "/host-local", "/portmap"})
    if (::access((settings.plugins + plugin).c_str(), X_OK) != 0)
      return "install the CNI plugins (containernetworking-plugins) in "
             + settings.plugins;
  return find_host_program("iptables").empty() ? "install iptables" : "";
}

result<std::string>
connect_bridge(const bridge_settings& settings,
               const std::filesystem::path& group, const std::string& id,
               const std::vector<v1::NetworkInfo::PortMapping>& ports) {
  json_array chain(1, bridge_config(settings));
  if (!ports.empty())
    chain.push_back(portmap_config(ports));
  if (!(std::ofstream{group / "cni.json"}
        << to_json(json_object{{"id", id}, {"plugins", chain}}) << std::flush))
    return fail(errc::io_failed, "cannot write in " + group.string());
  json_value previous;
  for (auto& config : chain) {
    if (!previous.is_null())
      config.set("prevResult", previous);
    auto answer = run_plugin(settings, "ADD", id, group / "net", config);
    auto parsed = answer ? parse_json(*answer) : answer.error();
    if (!parsed)
      return parsed.error();
    previous = std::move(*parsed);
  }
  for (const auto& ip : previous["ips"].items())
    return ip["address"].text().substr(0, ip["address"].text().find('/'));
  return fail(errc::launch_failed, "the CNI plugins have given no address");
}

status disconnect_bridge(const bridge_settings& settings,
                         const std::filesystem::path& group) {
  auto stored = parse_json(read_small_file(group / "cni.json"));
  if (!stored)
    return {};
  status failed;
  const auto& chain = (*stored)["plugins"].items();
  for (auto config = chain.rbegin(); config != chain.rend(); ++config) {
    const auto& id = (*stored)["id"].text();
    auto done = run_plugin(settings, "DEL", id, group / "net", *config);
    // After a reboot the namespace is gone, and the rest must still go.
    if (!done && !run_plugin(settings, "DEL", id, "", *config))
      failed = done.error();
  }
  return failed;
}

} // namespace agora
