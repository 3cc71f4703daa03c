// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"
#include "runtime/isolation/bridge_network.hpp"

#include <mutex>

namespace agora {

/// What the containers of a group share. All state is on disk, so that a
/// restarted agent can take it down:
///
///   groups/GROUP/members/KEY     one for each container
///   containers/KEY/group         a link to its group
class container_groups {
public:
  container_groups(std::filesystem::path work_dir, bridge_settings bridge)
    : work_dir_(std::move(work_dir)), bridge_(std::move(bridge)) {
    // nop
  }

  /// Quick, and may be repeated. @pre The container has its directory.
  status join(const std::string& key, const container_config& config);

  /// Makes the group's namespaces, unless it has them. One call at a time for
  /// each group.
  /// @returns its address on the bridge, if it is there.
  result<std::string> set_up(const std::string& key,
                             const container_config& config) const;

  /// The last member takes the namespaces down. May be repeated.
  status leave(const std::string& key);

  std::string address_of(const std::string& key) const;

private:
  std::filesystem::path work_dir_;
  bridge_settings bridge_;
  /// Keeps a container from joining a group that is being dissolved.
  std::mutex members_;
};

} // namespace agora
