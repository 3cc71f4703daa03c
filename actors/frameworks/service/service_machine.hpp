// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/balancing/balancer_handler.hpp"
#include "actors/frameworks/service/balancing/catalog_publisher.hpp"
#include "actors/frameworks/service/configuration/file_handler.hpp"
#include "actors/frameworks/service/deployment/deployment_handler.hpp"
#include "actors/frameworks/service/deployment/instance_tracker.hpp"
#include "actors/frameworks/service/deployment/rollout_planner.hpp"
#include "actors/frameworks/service/placement/agent_directory.hpp"
#include "actors/frameworks/service/placement/launch_queue.hpp"
#include "actors/frameworks/service/recovery/orphan_finder.hpp"
#include "actors/frameworks/service/tenants/cluster_directory.hpp"
#include "actors/frameworks/service/tenants/framework_handler.hpp"

namespace agora::service {

/// All decisions of the active service scheduler: no actor, no clock, no I/O.
/// The caller sets `context.now`, gives it an input, calls settle(), and takes
/// commits from `context.commits` and calls from `launches`.
class service_machine {
public:
  explicit service_machine(uint64_t seed, service_scope scope = {})
    : context(seed, std::move(scope)) {
    // nop
  }

  /// Once every key was loaded into `context.table`.
  void begin();

  /// The driver has subscribed, for the first time or again.
  void subscribed();

  void handle(const v1::scheduler::Event& event);

  /// Compares the services that have changed, or are due, with their specs.
  void settle();

  /// When settle() has something to do without a new input.
  std::optional<timestamp> next_deadline() const;

  /// What would be done for a service now.
  rollout_plan plan_of(const service_entry& service) const;

  /// Until when its launches are delayed; in the past if they are not.
  timestamp delayed_until(const service_entry& service) const;

  void reset_delay(service_entry& service);

  /// Stops the instance on a reservation, if there is one, and releases it.
  void wipe(service_entry& service, const std::string& reservation);

  service_context context;
  deployment_handler deployments{context};
  instance_tracker instances{context};
  reservation_handler reservations{context};
  launch_queue launches{context, reservations};
  agent_directory agents{context};
  file_handler files{context};
  balancer_handler balancers{context};
  catalog_publisher publisher{context};
  framework_handler frameworks{context, deployments, instances};
  cluster_directory directory{context};
  adoption_handler adoptions{context, deployments};
  orphan_finder orphans{context, instances, reservations, adoptions};

private:
  void converge(service_entry& service);
  void queue_launches(service_entry& service, rollout_plan plan);
  void wake(const service_entry& service, std::optional<timestamp> at);
  /// Stops a daemon app on the draining agents that all others have left.
  void drain_daemon(service_entry& service);
  void reconcile();
  void take_report(const v1::scheduler::Event::Frameworks& report);
  void set_draining(const std::string& agent, bool draining);

  /// Services to look at again; an entry may be outdated.
  std::set<std::pair<timestamp, std::string>> wakeups_;
  std::optional<timestamp> reconcile_at_;
  timestamp reconcile_pause_ = 0;
  /// The agent of each inverse offer. After a new subscription, those that the
  /// master does not repeat at once are over.
  std::map<std::string, std::string> drains_;
  std::map<std::string, std::string> unconfirmed_drains_;
};

} // namespace agora::service
