// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/agent_needs.hpp"

#include "runtime/base/architecture.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/validation/container_options.hpp"
#include "runtime/validation/network_options.hpp"
#include "runtime/validation/volume_drivers.hpp"
#include "runtime/validation/volume_work.hpp"

#include <algorithm>

namespace agora {

void agent_needs::add_container(const v1::ContainerInfo& container) {
  if (!needs_isolation(container))
    return;
  if (const auto& name = container.linux_info().seccomp().profile_name();
      !name.empty())
    seccomp_profiles.insert(name);
  // An agent that has images has namespaces too.
  features.insert(has_image(container) ? "images" : "namespaces");
  if (auto options = read_container(container);
      options && options->network == network_mode::bridge)
    features.insert("bridge");
  for (auto& name : network_names(container))
    networks.insert(std::move(name));
  if (container.has_csi_driver())
    features.insert(volume_drivers_feature);
  for (const auto& mount : container.volumes())
    if (needs_volume_driver(mount))
      features.insert(is_csi_volume(mount)
                        ? driver_feature(volume_driver_of(mount))
                        : volume_drivers_feature);
}

void agent_needs::add_user(const std::string& user) {
  if (user.empty())
    features.insert(default_user_feature);
  else
    users.insert(user);
}

std::vector<std::string>
agent_needs::unmet_by(const v1::AgentFeatures& agent) const {
  std::vector<std::string> unmet;
  for (const auto& feature : features)
    if (auto why = agent.missing().find(feature); why != agent.missing().end())
      unmet.push_back("lacks " + feature + ": " + why->second
                      + way_around(feature));
    else if (feature.starts_with(driver_feature_prefix) && agent.has_cgroups()
             && std::ranges::count(agent.volume_drivers(), feature,
                                   driver_feature)
                  == 0)
      unmet.push_back("lacks " + feature + ": that driver is not ready there");
  if (features.contains(backups_feature) && agent.has_cgroups()
      && !agent.backups())
    unmet.push_back(std::string{"lacks backups: "} + no_backups_advice);
  for (const auto& name : networks) {
    auto feature = network_feature(name);
    if (auto why = agent.missing().find(feature); why != agent.missing().end())
      unmet.push_back("lacks " + feature + ": " + why->second);
    // Without `cgroups`, the leader has not heard from the agent yet.
    else if (agent.has_cgroups()
             && std::ranges::count(agent.networks(), name) == 0)
      unmet.push_back("lacks " + feature + ": "
                      + (name == network::cluster_network_name
                           ? cluster_network_off_reason
                           : unknown_network_reason));
  }
  for (const auto& user : users)
    if (auto why = user_obstacle(agent, user); !why.empty())
      unmet.push_back("lacks users: " + why);
  for (const auto& name : seccomp_profiles)
    if (std::ranges::count(agent.seccomp_profiles(), name) == 0)
      unmet.push_back("lacks the profile " + name
                      + " in its --seccomp-profile-dir");
  if (wrong_architectures.contains(agent.architecture()))
    unmet.push_back("is " + agent.architecture()
                    + ", and the image is for another architecture");
  return unmet;
}

std::string way_around(const std::string& feature) {
  return feature == "bridge" ? "; or share the machine's network, with its "
                               "loopback ports, by `network: host`"
                             : "";
}

std::string user_obstacle(const v1::AgentFeatures& agent,
                          const std::string& user) {
  const auto& own = agent.only_user();
  if (own.empty() || user.empty()
      || std::ranges::count(own, user.substr(0, user.find(':'))) > 0)
    return {};
  return "it is not root, and runs tasks as " + own[0] + ", not as " + user;
}

std::string wrong_architecture_of(const v1::TaskStatus& update) {
  if (update.state() != v1::TASK_FAILED
      || update.reason() != v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED)
    return {};
  return architecture_in(update.message());
}

} // namespace agora
