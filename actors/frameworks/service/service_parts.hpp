// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/autoscale/autoscale_handler.hpp"
#include "actors/frameworks/service/autoscale/unkept_guard.hpp"
#include "actors/frameworks/service/balancing/balancer_handler.hpp"
#include "actors/frameworks/service/balancing/catalog_publisher.hpp"
#include "actors/frameworks/service/balancing/claim_store.hpp"
#include "actors/frameworks/service/balancing/listener_poller.hpp"
#include "actors/frameworks/service/balancing/network_publisher.hpp"
#include "actors/frameworks/service/canary/canary_handler.hpp"
#include "actors/frameworks/service/configuration/file_handler.hpp"
#include "actors/frameworks/service/deployment/deployment_handler.hpp"
#include "actors/frameworks/service/deployment/drain_handler.hpp"
#include "actors/frameworks/service/deployment/instance_tracker.hpp"
#include "actors/frameworks/service/deployment/pull_handler.hpp"
#include "actors/frameworks/service/deployment/rollout_planner.hpp"
#include "actors/frameworks/service/deployment/size_guard.hpp"
#include "actors/frameworks/service/placement/agent_directory.hpp"
#include "actors/frameworks/service/placement/launch_queue.hpp"
#include "actors/frameworks/service/preparation/preparation_handler.hpp"
#include "actors/frameworks/service/projects/release_handler.hpp"
#include "actors/frameworks/service/projects/variable_table.hpp"
#include "actors/frameworks/service/rebalance/copy_handler.hpp"
#include "actors/frameworks/service/rebalance/rebalance_handler.hpp"
#include "actors/frameworks/service/recovery/orphan_finder.hpp"
#include "actors/frameworks/service/state/receipt_table.hpp"
#include "actors/frameworks/service/tenants/cluster_directory.hpp"
#include "actors/frameworks/service/tenants/framework_handler.hpp"
#include "actors/frameworks/service/traffic/traffic_table.hpp"

namespace agora::service {

/// The state and the handlers of a service_machine. Only the machine and its
/// commands change them; routes read them through a const reference.
struct service_parts {
  service_parts(uint64_t seed, service_scope scope)
    : context(seed, std::move(scope)) {
    // nop
  }

  /// What would be done for a service now.
  rollout_plan plan_of(const service_entry& service) const;

  /// Has the preparation of `change` warn of what its canaries would meet.
  void add_advice(service_change& change) const;

  /// Until when its launches are delayed; in the past if they are not.
  timestamp delayed_until(const service_entry& service) const;

  /// Whether it is a root that tells balancers the facts.
  bool has_facts() const {
    return context.table.scope.is_root && context.table.scope.checks_tenants;
  }

  catalog::Facts all_facts() const;

  service_context context;
  receipt_table receipts{context.commits};
  deployment_handler deployments{context};
  instance_tracker instances{context};
  drain_handler drains{context, instances};
  pull_handler pulls{context, instances};
  reservation_handler reservations{context};
  launch_queue launches{context, reservations};
  copy_handler copies{context, drains, launches};
  move_handler moves{context, drains, launches};
  rebalance_handler rebalances{context, moves};
  agent_directory agents{context};
  file_handler files{context};
  balancer_handler balancers{context};
  listener_poller listeners{context};
  traffic_table traffic{context};
  growth_planner growth{context, launches.demands()};
  autoscale_handler scaler{context, traffic, growth};
  catalog_publisher publisher{context};
  network_publisher cluster_network{context};
  claim_store claims{context};
  framework_handler frameworks{context, deployments, instances};
  canary_handler canaries{context, deployments, instances, traffic};
  preparation_handler preparations{context, deployments};
  release_handler releases{context, deployments};
  variable_table variables{context.commits, context.table.requirements};
  size_guard sizes{context, deployments};
  unkept_guard unkept{context};
  cluster_directory directory{context};
  adoption_handler adoptions{context, deployments, instances};
  orphan_finder orphans{context, instances, reservations, adoptions};
};

} // namespace agora::service
