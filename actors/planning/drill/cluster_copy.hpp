// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/quota_views.hpp"
#include "actors/frameworks/kit/placement/placement_planner.hpp"

#include "agora/doctor/drill.pb.h"
#include "agora/session/listings.pb.h"

#include <unordered_map>

namespace agora::drill {

/// What the leader and the service schedulers have answered.
struct listings {
  /// Detailed, and with holdings.
  session::AgentList agents;
  session::RoleList roles;
  session::FrameworkList frameworks;
  /// By framework id. The tasks of all other frameworks stay as they are.
  std::map<std::string, Workload> workloads;
};

/// A preemptible task, or all tasks of a preemptible instance.
struct copied_victim {
  std::string role;
  int32_t priority = 0;
  resources amount;
  /// The index of its app, if it has one.
  std::optional<size_t> app = {};
};

struct copied_agent {
  const session::AgentSummary* listed = nullptr;
  /// Without resources.
  v1::Offer place;
  /// Only what is not preemptible.
  demands::quota_views::agent_use use = {};
  resources free = {};
  /// The lowest priority comes first.
  std::vector<copied_victim> victims = {};
  bool is_attached = false;
};

struct copied_app {
  const Workload::App* listed = nullptr;
  const session::FrameworkSummary* framework = nullptr;
  kit::task_needs needs = {};
  /// The index of each instance's agent.
  std::vector<size_t> agents = {};
  /// By agent: whether it has the features that the app needs.
  const std::vector<bool>* is_able = nullptr;
  /// For each constraint, the agents' values as numbers below the agents'
  /// count.
  std::vector<const std::vector<size_t>*> values = {};
};

/// The listings in the planners' terms. It points into them, and serves any
/// number of drills.
class cluster_copy {
public:
  explicit cluster_copy(const listings& from);

  const listings& listed;
  std::vector<copied_agent> agents;
  std::vector<copied_app> apps;
  role_configs roles;

private:
  void add_app(const session::FrameworkSummary& framework,
               const Workload::App& app);
  void add_holdings(copied_agent& agent) const;
  const std::vector<bool>& able_agents(const copied_app& app);
  const std::vector<size_t>& values_of(const std::string& field);

  std::unordered_map<std::string_view, size_t> agent_by_id_;
  /// By framework id and instance id, joined.
  std::unordered_map<std::string, size_t> app_by_instance_;
  /// By agent, the first agent with the same isolation.
  std::vector<size_t> first_alike_;
  std::map<std::string, std::vector<bool>> able_;
  std::map<std::string, std::vector<size_t>> values_;
};

} // namespace agora::drill
