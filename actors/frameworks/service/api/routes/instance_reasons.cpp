// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/routes/instance_reasons.hpp"

#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/state/network_membership.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::service {

namespace {

std::string amount_text(int64_t thousandths) {
  return to_json(static_cast<double>(thousandths) / 1000);
}

std::string starting_reason(const InstanceRecord& record) {
  std::string waits;
  for (const auto& task : record.tasks())
    if (task.state() == v1::TASK_STARTING && task.has_waits_for())
      waits += (waits.empty() ? "" : "; ")
               + (record.tasks_size() > 1 ? task.name() + ": " : "")
               + task.waits_for();
  if (!waits.empty())
    return "starting (" + waits + ")";
  return record.tasks(0).state() == v1::TASK_STAGING
           ? "starting (waiting for its agent to take the launch)"
           : "starting";
}

/// Host ports have no number here, so that all instances share one line.
std::string checked_port_text(const App& app, const HealthCheck& check) {
  auto index = static_cast<int>(check.port_index());
  auto port = check.has_port() || index >= app.port_definitions_size()
                ? check.port()
                : app.port_definitions(index).container_port();
  return port != 0 ? "port " + std::to_string(port)
                   : "the port with index " + std::to_string(index);
}

std::string health_check_text(const App& app, const HealthCheck& check) {
  if (check.from_image())
    return "the image's HEALTHCHECK";
  auto text = HealthCheck::Protocol_Name(check.protocol());
  if (is_http(check))
    text += " " + (check.path().empty() ? "/" : check.path());
  if (check.protocol() != HealthCheck::COMMAND)
    text += " on " + checked_port_text(app, check);
  // The agent reports no answer during the grace period.
  if (check.grace_period_seconds() > 0)
    text += ", whose failures are reported after gracePeriodSeconds: "
            + to_json(check.grace_period_seconds());
  return text;
}

std::string pending_checks_reason(const App& app) {
  std::vector<std::string> checks;
  for (const auto& check : app.health_checks())
    checks.push_back(health_check_text(app, check));
  std::string text = "not yet passing a health check";
  if (!checks.empty())
    text += " (" + join_words(checks, "; ") + ")";
  if (app.docker_defaults()
      && std::ranges::count(app.health_checks(), HealthCheck::TCP,
                            &HealthCheck::protocol)
           > 0)
    text += "; it must listen on 0.0.0.0, at the container's port in its "
            "definition";
  return text;
}

} // namespace

std::string waiting_reason(const api_call& call, const service_entry& service,
                           const std::string& id, const instance& which) {
  if (which.record.has_drain_until() && !which.record.ports().empty())
    for (const auto& [name, one] : call.table().balancers)
      if (!one.drained.contains(id))
        return "stopping once balancer " + name + " has drained it";
  if (which.record.has_drain_until() && is_network_member(service, which))
    return "stopping once its connections on the cluster network have ended";
  if (which.record.stopping())
    return which.is_unreachable()
             ? "may still run on an unreachable agent, and keeps its place "
               "until that agent returns or is marked gone"
             : "stopping";
  if (which.is_unreachable())
    return which.may_serve()
             ? "on an unreachable agent, and routed while it answers"
             : "on an unreachable agent";
  if (call.view.moves.is_moving(service.id, id))
    return "moving to agent " + call.view.moves.last_of(service.id)->agent
           + ", for a rebalance";
  if (which.leaving)
    return call.view.drains.holds_any(volume_ids_of(service.last_spec().app(),
                                                    which.record.reservation()))
             ? "stops for a move, restore or backup of its volumes, once the "
               "other instances are available"
             : "on a draining agent, until the upgrade strategy lets it stop";
  if (!which.confirmed)
    return "not confirmed by the master since the failover";
  if (!which.is_running())
    return which.files.error.empty()
             ? starting_reason(which.record)
             : "waiting for its files (" + which.files.error + ")";
  if (!which.files.error.empty())
    return "has outdated files (" + which.files.error + ")";
  if (which.record.unsubscribed())
    return "running, but not subscribed, or still loading its state";
  for (const auto& task : which.record.tasks())
    if (task.has_healthy() && !task.healthy())
      return "unhealthy (" + task.failure_cause() + ")";
  if (!which.record.ready_statuses().empty())
    return "not ready";
  if (which.is_available() && which.record.has_trial())
    return "must run for " + amount_text(which.record.trial())
           + " s (minReadySeconds), as confirmed by its agent";
  if (which.is_available())
    return "";
  const auto* spec = service.find_config(which.record.config());
  return pending_checks_reason(
    (spec != nullptr ? *spec : service.last_spec()).app());
}

} // namespace agora::service
