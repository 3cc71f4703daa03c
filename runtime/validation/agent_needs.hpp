// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/agents.pb.h"
#include "agora/v1/tasks.pb.h"

#include <set>
#include <string>
#include <vector>

namespace agora {

/// The master adds this to an agent's missing features if the agent cannot run
/// the tasks of a framework that name no user.
inline constexpr const char* default_user_feature = "default user";

/// What an agent must be able to do, or it would refuse a launch. Limits are
/// not among it: an agent without cgroups runs a task without them.
struct agent_needs {
  void add_container(const v1::ContainerInfo& container);

  /// @param user Empty for the framework's.
  void add_user(const std::string& user);

  /// One phrase for each need that the agent is known not to meet.
  std::vector<std::string> unmet_by(const v1::AgentFeatures& agent) const;

  std::set<std::string> features = {};
  std::set<std::string> users = {};
  /// Those that an image has turned out not to be built for.
  std::set<std::string> wrong_architectures = {};
  std::set<std::string> networks = {};
  std::set<std::string> seccomp_profiles = {};
};

/// Ends the reason why an agent lacks `feature`, if tasks need that by default
/// and can do without. Otherwise it is empty.
std::string way_around(const std::string& feature);

/// Why the agent cannot run a task as `user`; empty if it may be able to.
std::string user_obstacle(const v1::AgentFeatures& agent,
                          const std::string& user);

/// The agent's architecture, if the task has not started because its image is
/// for another; else empty.
std::string wrong_architecture_of(const v1::TaskStatus& update);

} // namespace agora
