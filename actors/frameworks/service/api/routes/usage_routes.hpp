// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"
#include "runtime/metrics/metric_text.hpp"

namespace agora::service {

/// A service's cpu and memory, and its autoscaling. Asking starts the
/// measuring.
http_response get_usage(api_call& call);

/// Adds the autoscaler's view and its last decision, in sentences.
void explain_autoscaling(const api_call& call, const service_entry& service,
                         json_array& lines);

/// Adds series for each service that is being measured.
void add_usage_metrics(std::vector<metric>& all, const service_parts& view);

} // namespace agora::service
