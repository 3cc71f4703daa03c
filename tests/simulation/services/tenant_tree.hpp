// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/services/managed_processes.hpp"

#include <map>
#include <set>
#include <string>

namespace agora::simulation {

/// Builds three levels of tenants below a root, fills them with more instances
/// than their limits allow, and holds the log against what nesting promises. No
/// request ever asks for the end of an app's task.
class tenant_tree {
public:
  tenant_tree(world& sim, tested_cluster& cluster);

  managed_processes& processes() {
    return processes_;
  }

  /// Repeats the requests that were not acknowledged.
  void build();

  /// Upgrades a scheduler, or changes a weight.
  void change_something();

  /// After each commit.
  void look(const cluster_state& log);

  /// Empty if each tenant has one scheduler, and all that its limit allows.
  std::string unsettled();

  /// Asks to remove all tenants.
  /// @returns what is left of them.
  std::string remove_all();

  uint64_t takeovers() const {
    return takeovers_;
  }

private:
  struct history {
    framework_id id;
    uint64_t driver = 0;
    std::string task;
    launch_id launch;
    std::set<uint64_t> replaced;
  };

  void check_scheduler(const cluster_state& log, const framework_record& one);

  world& sim_;
  tested_cluster& cluster_;
  managed_processes processes_;
  random_source random_;

  std::set<std::string> filled_;
  /// By path.
  std::map<std::string, history> seen_;
  bool is_removing_ = false;
  uint64_t takeovers_ = 0;
};

} // namespace agora::simulation
