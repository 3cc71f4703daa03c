// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <string_view>

// The latency histograms of this process. Any thread may record, and no
// decision reads them.

namespace agora {

enum class master_latency { commit, allocation, launch };

/// Lists a master's histograms before their first sample, which Prometheus'
/// rate() would miss otherwise.
void declare_master_latencies();

void record_latency(master_latency kind, std::chrono::nanoseconds took);

/// @param request From a fixed list: each value adds a series.
void record_operator_latency(std::string_view request,
                             std::chrono::nanoseconds took);

/// @param method As the client sent it; unusual ones count as "other".
void record_http_latency(std::string_view method, int code,
                         std::chrono::nanoseconds took);

/// All of them, in the text format of Prometheus.
std::string latency_metrics_text();

} // namespace agora
