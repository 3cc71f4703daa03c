// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/device_planner.hpp"

#include "runtime/base/words.hpp"
#include "runtime/json/json_value.hpp"

#include <algorithm>
#include <tuple>

namespace agora {

namespace {

enum class gpu_scope : uint8_t { own, own_and_common, all };

/// The common edits come first. They repeat for each GPU of a file.
std::vector<const cdi_edits*> edits_of(const gpu_inventory& inventory,
                                       const gpu_set& own, gpu_scope scope) {
  std::vector<const cdi_edits*> all;
  for (const auto& gpu : inventory.offered)
    if (scope != gpu_scope::own || own.contains(gpu.id))
      all.push_back(&gpu.device.common);
  for (const auto& gpu : inventory.offered)
    if (scope == gpu_scope::all || own.contains(gpu.id))
      all.push_back(&gpu.device.own);
  return all;
}

template <class Item>
void append_new(const std::vector<Item>& more, std::vector<Item>& list) {
  for (const auto& item : more)
    if (std::ranges::count(list, item) == 0)
      list.push_back(item);
}

} // namespace

device_access access_of(const gpu_inventory& inventory, const gpu_set& own) {
  std::map<std::tuple<bool, uint32_t, uint32_t>, device_rule> granted;
  auto grant = [&](const device_rule& device, bool reads, bool writes) {
    auto& rule = granted
                   .try_emplace({device.is_block, device.major, device.minor},
                                device_rule{device.is_block, device.major,
                                            device.minor, false, false})
                   .first->second;
    rule.reads |= reads;
    rule.writes |= writes;
  };
  for (const auto& device : inventory.guarded)
    grant(device, false, false);
  for (const auto* edits : edits_of(inventory, own, gpu_scope::own))
    for (const auto& node : edits->nodes)
      grant(node.file.device, node.file.device.reads, node.file.device.writes);
  device_access access;
  for (const auto& [number, rule] : granted) {
    if (rule.reads || rule.writes)
      access.allowed.push_back(rule);
    if (!rule.reads || !rule.writes)
      access.denied.push_back(
        {rule.is_block, rule.major, rule.minor, !rule.reads, !rule.writes});
  }
  return access;
}

std::map<std::string, std::string>
gpu_variables(const gpu_inventory& inventory, const container_config& config) {
  std::map<std::string, std::string> variables;
  for (const auto* edits :
       edits_of(inventory, config.gpus,
                config.takes_gpus ? gpu_scope::own_and_common : gpu_scope::own))
    for (const auto& [name, value] : edits->environment)
      variables[name] = value;
  std::vector<std::string> names;
  for (const auto& [id, device] : inventory.offered)
    if (config.gpus.contains(id))
      names.push_back(device.name.substr(device.name.find('=') + 1));
  if (!inventory.offered.empty())
    variables["AGORA_TASK_GPUS"] = join_words(names, ",");
  return variables;
}

void add_gpu_edits(const gpu_inventory& inventory, const container_start& what,
                   isolation_spec& spec) {
  const auto& config = *what.config;
  // By their targets, so that a mount inside another comes after it.
  std::map<std::string, mount_spec> mounts;
  for (const auto* edits :
       edits_of(inventory, config.gpus,
                config.takes_gpus ? gpu_scope::all : gpu_scope::own)) {
    append_new(edits->groups, spec.devices.groups);
    if (spec.overlay.empty())
      continue;
    append_new(edits->hooks, spec.devices.hooks);
    for (const auto& mount : edits->mounts)
      mounts[mount.target] = mount;
    for (const auto& [source, file] : edits->nodes)
      if (file.path.starts_with("/dev/"))
        spec.devices.files.push_back(file);
      else // The overlay allows no device files.
        mounts[file.path] = {mount_spec::kind::bind, file.path, {}, source};
  }
  for (auto& [target, mount] : mounts)
    spec.mounts.push_back(std::move(mount));
  if (!spec.devices.hooks.empty())
    spec.devices.hook_state = to_json(json_object{{"ociVersion", "1.0.2"},
                                                  {"id", what.container.text()},
                                                  {"bundle", spec.overlay}});
}

} // namespace agora
