// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"
#include "actors/frameworks/service/model/instance_network.hpp"

namespace agora::service {

/// What is added to an app's definition.
struct app_embeds {
  bool counts = false;
  bool deployments = false;
  bool tasks = false;
  bool failure = false;
  bool statistics = false;
  bool readiness = false;
  /// The keys that Marathon does not have.
  bool extensions = false;
};

/// `always`, and what the request's `embed=` asks for.
app_embeds embeds_of(const api_call& call, app_embeds always = {});

/// The app `id`; null if there is none, or it is a pod.
const service_entry* find_app(const api_call& call, const std::string& id);

json_value app_view(const service_table& table, const service_entry& service,
                    const app_embeds& embeds, timestamp now);

/// Whether Marathon's lists leave it out: a canary at 0 %, or a withdrawn one.
/// Some balancers route to every listed task, whatever its state and health.
bool is_unlisted(const service_table& table, const service_entry& service,
                 const instance& which);

/// Whether a list of all apps must leave out this one's tasks. Marathon's
/// balancers read those lists, and would route past its access rules.
bool is_hidden_from_balancers(const service_entry& service);

/// An app's instance, as Marathon's task.
json_value task_view(const service_entry& service,
                     const std::string& instance_id, const instance& which);

/// The state that clients see: a task that is about to be killed is KILLING.
v1::TaskState shown_state(const instance& which,
                          const InstanceRecord::Task& task);

json_array readiness_view(const service_entry& service);

/// A line for each service port: the app, the port, and HOST:PORT of each
/// available instance that is not `withheld`, separated by tabs.
std::string endpoint_lines(const service_entry& service,
                           const std::set<std::string>& withheld);

/// The kept versions, newest first.
json_array versions_view(const service_entry& service);

/// The host and the ports at which clients reach an instance.
std::pair<std::string, port_list> endpoints_of(const service_entry& service,
                                               const InstanceRecord& record);

} // namespace agora::service
