// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/restore_planner.hpp"
#include "actors/frameworks/service/service_parts.hpp"

namespace agora::service {

/// Every change that a route can make. This is a handle, which is cheap to
/// copy. The route has checked that what an id names exists.
class service_commands {
public:
  explicit service_commands(service_parts& parts) : parts_(parts) {
    // nop
  }

  /// Starts a deployment, unless `found` has errors afterwards.
  change_outcome deploy(service_change change, findings& found) const {
    parts_.add_advice(change);
    parts_.reservations.retry_growth();
    return parts_.deployments.submit(std::move(change), found);
  }

  /// Deploys deleted services again, on the reservations that they had.
  change_outcome restore(restore_plan plan, findings& found) const;

  /// Ends a running deployment, and deploys what was there before it.
  change_outcome roll_back(const std::string& id, findings& found) const {
    return parts_.deployments.roll_back(id, {codes::rolled_back, "rolled back"},
                                        found);
  }

  /// Ends a running deployment, and keeps its definitions.
  void cancel_deployment(const std::string& id) const {
    parts_.deployments.cancel(id, {codes::cancelled, "cancelled"});
  }

  /// See canary_handler::promote.
  status promote_canary(const std::string& id, bool is_full) const {
    return parts_.canaries.promote(*table().find(id), is_full);
  }

  change_outcome roll_back_canary(const std::string& id,
                                  findings& found) const {
    return parts_.canaries.roll_back(*table().find(id), "a user asked for it",
                                     found);
  }

  /// Its data, if any, stays on the agents.
  void forget_deleted(const deleted_table::key& name) const {
    table().deleted.erase(name);
  }

  /// Ends the delay of a service's launches.
  void reset_delay(const std::string& id) const;

  void stop_instance(const std::string& id,
                     const std::string& instance_id) const {
    parts_.context.publish(events::instance_stopped, {{"appId", id}},
                           instance_id);
    parts_.instances.stop(*table().find(id), instance_id);
  }

  /// See move_handler::start.
  status move_instance(const std::string& id, const std::string& instance_id,
                       const std::string& agent) const {
    return parts_.moves.start(*table().find(id), instance_id, agent);
  }

  /// See rebalance_handler::start.
  void start_rebalance(const MovePlan& plan) const {
    parts_.rebalances.start(*table().find(plan.id()), plan);
  }

  void cancel_rebalance(const std::string& id) const {
    parts_.rebalances.cancel(*table().find(id));
  }

  /// Gives an instance up without waiting for its agent, and releases its
  /// reservation if it has one.
  /// @param retains The agent keeps the data, as that of a deleted app.
  void wipe_instance(const std::string& id, const std::string& instance_id,
                     bool retains = false) const;

  /// Has its cpu and memory measured for a while. Nothing is stored.
  void watch_usage(const std::string& id) const {
    parts_.scaler.watch(id);
  }

  void release_reservation(const std::string& id, bool retains = false) const {
    parts_.reservations.release(id, retains);
  }

  /// Sets or removes an app's routing rule. The app need not exist.
  void set_rule(const std::string& id, std::optional<RuleRecord> rule) const;

  /// Adds or removes a URL that events are sent to.
  void set_callback(const std::string& url, bool is_subscribed) const;

  /// Whether a managed framework's removal includes its children.
  void set_recursive_removal(const std::string& id, bool is_recursive) const;

  /// See framework_handler::await_master.
  void await_master(const std::string& id,
                    framework_handler::waiter done) const {
    parts_.frameworks.await_master(id, std::move(done));
  }

  /// See balancer_handler::take_report.
  status report_balancer(const std::string& name,
                         const catalog::Report& report) const {
    auto bad = parts_.balancers.take_report(name, report);
    if (!bad) {
      parts_.traffic.take_report(name, report);
      parts_.scaler.take_use(report);
    }
    if (!bad && parts_.has_facts())
      parts_.publisher.publish_facts(parts_.claims.take_report(report));
    return bad;
  }

  void remove_balancer(const std::string& name) const {
    parts_.balancers.remove(name);
  }

  /// Returns the catalog, and publishes its changes from now on.
  catalog::Snapshot follow_catalog() const {
    auto all = parts_.publisher.snapshot();
    if (parts_.has_facts())
      *all.mutable_facts() = parts_.all_facts();
    return all;
  }

  /// Its projects' releases, and the commands for them.
  release_handler& releases() const {
    return parts_.releases;
  }

  void set_variables(VariablesRecord record) const {
    parts_.variables.save(std::move(record));
  }

  /// Puts all writes of `change` into one transaction.
  void atomically(const std::function<void()>& change) const {
    parts_.context.commits.atomically(change);
  }

  /// See receipt_table::add.
  void add_receipt(const kit::receipt_name& name,
                   const http_response& response) const {
    parts_.receipts.add(name, response);
  }

  /// Queues an event of Marathon's event bus.
  void publish(const event_kind& kind, json_object fields) const {
    parts_.context.publish(kind, std::move(fields));
  }

private:
  service_table& table() const {
    return parts_.context.table;
  }

  service_parts& parts_;
};

} // namespace agora::service
