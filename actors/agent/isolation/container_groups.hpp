// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"
#include "runtime/isolation/cni_attachments.hpp"

#include <mutex>

namespace agora::firewall {
class rule_keeper;
} // namespace agora::firewall

namespace agora::network {
class network_driver;
} // namespace agora::network

namespace agora {

/// What the containers of a group share. All state is on disk, so that a
/// restarted agent can take it down:
///
///   groups/GROUP/members/KEY     one for each container
///   groups/GROUP/address         its first address, if any, once it is set up
///   groups/GROUP/guest           the name of its packet rules
///   containers/KEY/group         a link to its group
class container_groups {
public:
  container_groups(std::filesystem::path work_dir, cni_settings cni,
                   cni_networks networks, network::network_driver& cluster,
                   firewall::rule_keeper& rules)
    : work_dir_(std::move(work_dir)),
      cni_(std::move(cni)),
      networks_(std::move(networks)),
      cluster_(cluster),
      rules_(rules) {
    // nop
  }

  /// Quick, and may be repeated. @pre The container has its directory.
  status join(const std::string& key, const container_config& config);

  /// Makes the group's namespaces, unless it has them. One call at a time for
  /// each group.
  status set_up(const std::string& key, const container_config& config) const;

  /// The last member takes the namespaces down. May be repeated.
  status leave(const std::string& key);

  /// Empty until `set_up` has succeeded, and on the host's network.
  std::vector<network_attachment> attachments_of(const std::string& key) const;

private:
  status attach(const std::string& key, const container_config& config) const;
  status attach_to_bridge(const std::string& key,
                          const container_config& config) const;
  status attach_to_named(const std::string& key, const container_config& config,
                         int number) const;
  status attach_to_cluster(const std::string& key,
                           const container_config& config, int number) const;
  status detach(const std::filesystem::path& group) const;

  std::filesystem::path work_dir_;
  cni_settings cni_;
  cni_networks networks_;
  network::network_driver& cluster_;
  firewall::rule_keeper& rules_;
  /// Keeps a container from joining a group that is being dissolved.
  std::mutex members_;
};

} // namespace agora
