// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"

namespace agora::service {

/// The pod `id`; null if there is none, or it is an app.
const service_entry* find_pod(const api_call& call, const std::string& id);

/// Marathon's PodStatus and PodInstanceStatus.
json_value pod_status_view(const service_entry& service, timestamp now);
json_value pod_instance_view(const service_entry& service,
                             const std::string& instance_id,
                             const instance& which);

} // namespace agora::service
