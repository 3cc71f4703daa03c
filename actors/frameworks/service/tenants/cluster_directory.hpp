// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"
#include "actors/frameworks/service/tenants/placement_directory.hpp"
#include "actors/frameworks/service/tenants/tenant_names.hpp"

#include <map>
#include <set>
#include <string>

namespace agora::service {

/// What a root knows of all frameworks of the cluster: their state and counts,
/// where its tenants are, and the services that other frameworks announce. It
/// writes those into `service_table::discovered`.
class cluster_directory {
public:
  /// Further tasks are left out of the catalog.
  static constexpr size_t tasks_limit = 250'000;

  explicit cluster_directory(service_context& context) : context_(context) {
    // nop
  }

  /// What was known stays in force until a new snapshot is complete.
  /// @returns whether tenants() may have changed.
  bool take_report(const v1::scheduler::Event::Frameworks& report);

  /// False until the first snapshot is complete.
  bool is_known() const {
    return is_known_;
  }

  /// By id.
  const std::map<std::string, v1::FrameworkStatus>& frameworks() const {
    return known_.frameworks;
  }

  /// The service frameworks below this root, and the grants of all roles.
  catalog::Tenants tenants() const;

  std::map<std::string, const v1::FrameworkStatus*> tenants_by_path() const;

  const placement_directory& placements() const {
    return known_.placements;
  }

  catalog::Facts take_changed_facts() {
    return known_.placements.take_changes();
  }

private:
  /// A framework's id, and a task's.
  using task_place = std::pair<std::string, std::string>;

  struct view {
    std::map<std::string, v1::FrameworkStatus> frameworks;
    /// By the id of their service.
    std::map<std::string, std::map<task_place, v1::DiscoveredTask>> services;
    std::map<task_place, std::string> service_of;
    /// By role.
    std::map<std::string, v1::RouteGrant> grants;
    placement_directory placements;
  };

  void take_framework(view& into, const v1::FrameworkStatus& reported);
  void take_task(view& into, const v1::DiscoveredTask& task);
  void forget_task(view& from, const task_place& task);
  void update_names();
  catalog::Service service_of_tasks(const std::string& id) const;
  catalog::Service service_of_apis(const std::string& id) const;
  void rebuild(const std::string& id);

  service_context& context_;
  view known_;
  tenant_names names_;
  /// A snapshot that is not complete yet.
  std::optional<view> arriving_;
  /// The ids of the services to build again.
  std::set<std::string> outdated_;
  bool is_known_ = false;
};

/// Its path if it is managed, and otherwise its name.
const std::string& display_name(const v1::FrameworkStatus& framework);

} // namespace agora::service
