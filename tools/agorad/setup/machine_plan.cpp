// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/machine_plan.hpp"

#include "runtime/base/words.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/node/setting_values.hpp"
#include "tools/agorad/setup/address_change.hpp"

#include <algorithm>
#include <array>

namespace agora::setup {

namespace {

constexpr auto stage_names = std::to_array<std::string_view>(
  {"bootstrapping", "starting", "ready", "leaving", "removed"});

bool is_ipv6(const std::string& address) {
  return address.find(':') != std::string::npos;
}

/// The cluster may talk on a private address, and serve on a public one.
std::string balancer_host(const std::string& address) {
  if (is_loopback(address))
    return address;
  return is_ipv6(address) ? "::" : "0.0.0.0";
}

std::string user_of(const machine_paths& paths, const std::string& kind) {
  if (kind == "agent" || paths.root != "/")
    return "root";
  return kind == "discovery" ? "agora-discovery" : "agora";
}

} // namespace

std::string address_list(const std::vector<node_address>& addresses) {
  return setting_codec<std::vector<node_address>>::render(addresses);
}

std::string render_record(const machine_record& record) {
  return *with_settings(
           "# The state of agorad init, join and leave. Do not edit it.\n",
           {{"kind", record.is_server ? "server" : "worker"},
            {"stage",
             std::string{stage_names.at(static_cast<size_t>(record.stage))}},
            {"address", record.address},
            {"masters", address_list(record.masters)},
            {"joined-ca", record.joined_ca},
            {"master-id", record.master_id}})
         + (record.is_restored()
              ? "restored-from = " + record.restored_from + "\n"
              : "")
         + (record.is_moving()
              ? "former-addresses = " + join_words(record.former_addresses, ",")
                  + "\n"
              : "");
}

result<machine_record> parse_record(std::string_view text,
                                    const std::string& origin) {
  auto read = settings_in(text, origin);
  if (!read)
    return read.error();
  auto& values = *read;
  const auto* stage = std::ranges::find(stage_names, values["stage"]);
  auto masters = parse_addresses(values["masters"]);
  if (stage == stage_names.end() || !masters || values["address"].empty()
      || (values["kind"] != "server" && values["kind"] != "worker"))
    return fail(errc::invalid_config,
                origin + " is damaged, or of a newer release");
  return machine_record{values["kind"] == "server",
                        static_cast<setup_stage>(stage - stage_names.begin()),
                        values["address"],
                        *masters,
                        values["joined-ca"],
                        values["master-id"],
                        values["restored-from"],
                        split_words(values["former-addresses"], ",")};
}

std::vector<std::filesystem::path> node_plan::directories() const {
  if (kind == "services")
    return {std::filesystem::path{values.at("masters-file")}.parent_path()};
  std::vector<std::filesystem::path> all;
  for (const auto* name : {"work-dir", "data", "history-dir"})
    if (values.contains(name))
      all.emplace_back(values.at(name));
  return all;
}

std::map<std::string, node_address> node_plan::listeners() const {
  std::map<std::string, node_address> all;
  for (const auto& [name, value] : values)
    if (auto address = parse_address(value);
        address && name.ends_with("listen"))
      all[name] = *address;
  return all;
}

node_address node_plan::reached_at(const std::string& machine_address) const {
  if (values.contains("advertise"))
    if (auto given = parse_address(values.at("advertise")))
      return *given;
  auto address = listeners()["listen"];
  if (means_all_addresses(address.host))
    address.host = machine_address;
  return address;
}

std::vector<std::string> node_kinds(bool is_server) {
  if (is_server)
    return {"master", "agent", "services", "discovery"};
  return {"agent"};
}

setting_map cluster_settings(const machine_record& record,
                             const machine_paths& paths,
                             const std::string& kind) {
  auto at = [&](uint16_t port) {
    return to_string(node_address{record.address, port});
  };
  auto served_at = [&](uint16_t port) {
    return to_string(node_address{balancer_host(record.address), port});
  };
  setting_map values{{"master", address_list(record.masters)}};
  if (kind == "master" || kind == "agent")
    values["secure"] = "true";
  else
    values.insert({{"ca-file", paths.etc() / "ca.pem"},
                   {"token-file", paths.etc() / (kind + ".token")}});
  if (kind == "master")
    values.insert({{"id", record.master_id},
                   {"listen", at(7050)},
                   {"http-listen", at(5050)}});
  if (kind == "agent")
    values.insert({{"listen", at(7051)}, {"http-listen", at(5051)}});
  // A tenant's task must not take the port of a node that restarts.
  if (kind == "agent" && record.is_server)
    values["protected-ports"] = "5050-5051,7050-7051,8080,8090,10000-29999";
  if (kind == "services")
    values.insert({{"listen", at(8080)},
                   {"root", "true"},
                   {"masters-file", paths.data() / "services/masters"}});
  if (kind == "discovery")
    values.insert({{"listen", at(8090)},
                   {"services", "auto"},
                   {"haproxy", "true"},
                   {"http-listen", served_at(80)},
                   {"https-listen", served_at(443)},
                   {"service-host", record.address},
                   {"dns-listen", at(53)}});
  return values;
}

result<node_plan> plan_node(const machine_record& record,
                            const machine_paths& paths, const std::string& kind,
                            std::string_view text,
                            const setting_map& overrides) {
  auto file = paths.settings(kind);
  auto before = settings_in(text, file);
  if (!before)
    return before.error();
  auto values = overrides;
  values.insert(before->begin(), before->end());
  move_settings(values, record);
  auto defaults = cluster_settings(record, paths, kind);
  // Discovery refuses the settings of a proxy that it does not run.
  if (values.contains("haproxy") && values["haproxy"] == "false") {
    defaults.erase("https-listen");
    defaults.erase("service-host");
    if (!values.contains("nginx"))
      defaults.erase("http-listen");
  }
  // On a machine that serves already, these could break its apps' clients.
  if (kind == "discovery" && !before->contains("listen")
      && defaults.contains("service-host"))
    defaults.insert({{"ipv6", "true"}, {"loopback-ports", "true"}});
  values.merge(defaults);
  values.emplace("log-file",
                 paths.root / "var/log/agora" / kind / "agorad.log");
  if (kind != "services")
    values.emplace("work-dir", paths.data() / kind);
  setting_map changes;
  std::ranges::set_difference(values, *before,
                              std::inserter(changes, changes.end()));
  auto after = with_settings(text, changes);
  if (!after)
    return after.error();
  return node_plan{kind, user_of(paths, kind), file, *after, values, changes};
}

std::vector<std::string> candidate_addresses(
  const std::vector<std::pair<std::string, std::string>>& interfaces) {
  // Each machine has the same addresses on its container bridges.
  constexpr std::array bridges{"agora", "br-",   "cni",    "docker",
                               "lxcbr", "lxdbr", "podman", "virbr"};
  std::vector<std::string> found;
  for (const auto& one : interfaces) {
    auto is_bridge = std::ranges::any_of(bridges, [&](const char* prefix) {
      return one.first.starts_with(prefix);
    });
    const auto& address = one.second;
    // CNI gives the gateway's address to each task's link, "vethXXXXXXXX".
    auto is_task_link = one.first.starts_with("veth") && one.first.size() == 12;
    if (!is_bridge && !is_task_link && !is_loopback(address)
        && !address.starts_with("169.254.") && !address.starts_with("fe80:"))
      found.push_back(address);
  }
  if (!std::ranges::all_of(found, is_ipv6))
    std::erase_if(found, is_ipv6);
  return found;
}

} // namespace agora::setup
