// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"
#include "runtime/devices/gpu_inventory.hpp"

// Decides what a container gets of the agent's GPUs.

namespace agora {

struct device_access {
  std::vector<device_rule> allowed;
  std::vector<device_rule> denied;
};

/// Devices that are in neither list are not restricted.
device_access access_of(const gpu_inventory& inventory, const gpu_set& own);

/// AGORA_TASK_GPUS and those of the CDI files; none if the inventory is empty.
std::map<std::string, std::string>
gpu_variables(const gpu_inventory& inventory, const container_config& config);

/// Adds groups and, if `spec` has an overlay, device files, mounts and hooks. A
/// container without an image has the host's files, which no hook may change.
void add_gpu_edits(const gpu_inventory& inventory, const container_start& what,
                   isolation_spec& spec);

} // namespace agora
