// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/v1/networks.pb.h"

#include <filesystem>
#include <string>
#include <vector>

namespace agora {

struct bridge_settings {
  std::string plugins = "/usr/lib/cni";
  std::string subnet = "172.27.0.0/20";
};

/// Why containers cannot use the bridge; empty if they can.
std::string missing_for_bridge(const bridge_settings& settings);

/// Connects the network namespace `group`/net to the host's bridge, by the CNI
/// plugins. What disconnect_bridge needs is stored in `group` first.
/// @param id Unique on the host.
/// @returns the container's address; errc::launch_failed, errc::timeout.
result<std::string>
connect_bridge(const bridge_settings& settings,
               const std::filesystem::path& group, const std::string& id,
               const std::vector<v1::NetworkInfo::PortMapping>& ports);

/// Undoes as much as connect_bridge had done, if anything.
status disconnect_bridge(const bridge_settings& settings,
                         const std::filesystem::path& group);

} // namespace agora
