// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"

// What the routes of apps, pods and groups share with the one that takes all.

namespace agora::service {

/// Deploys an app, a pod, a group or an array of them. POST only creates.
http_response deploy_definitions(api_call& call);

/// One service as the YAML that people edit, and the `revision` of that text.
http_response get_definition(api_call& call);

/// Replaces a service. With `revision`, 409 if it has changed since that GET.
http_response edit_definition(api_call& call);

/// The keys of apps and pods that this release reads.
http_response list_keys(api_call& call);

/// As api_call::deploy, for a change of one service. With `embed=agora`, a dry
/// run also answers with the definition as it would be stored.
http_response deploy_service(
  api_call& call, service_change change,
  const std::function<http_response(const change_outcome&)>& accepted);

/// Publishes the event of each app, pod or group in `ids`.
/// @param existing Those that were there before.
void publish_definitions(const api_call& call,
                         const std::vector<std::string>& ids,
                         const std::set<std::string>& existing,
                         const change_outcome& outcome);

// The events of an accepted change. Each is defined beside its kind's routes.
void publish_post(const api_call& call, const std::string& id,
                  const change_outcome& outcome);
void publish_pod_event(const api_call& call, const event_kind& kind,
                       const std::string& id);
void publish_group_change(const api_call& call, const std::string& id,
                          const change_outcome& outcome);

} // namespace agora::service
