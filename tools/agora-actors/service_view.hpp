// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-actors/service_handler.hpp"

// What users see of a service: in the admin tool, `explain`, the web UI, the
// doctor and the metrics.

namespace agora::actors_operator {

/// Its `state` is ready, pending, awaits-restore or failed.
json_value view_of(const service_handler& handler);

durable::app_note note_of(const watched_service& watched, uint32_t shard);

void add_metrics(const watched_service& watched,
                 std::vector<durable::metric>& to);

} // namespace agora::actors_operator
